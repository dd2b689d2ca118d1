import Documents
import HTTP
import NIOCore
import Streams

/// What the plugin process gets from its server besides the store: the way to the nodes.
struct ServerLink: Sendable {
    let backends: BackendClient
    private let socket: LocalConnection

    init(socketPath: String, group: any EventLoopGroup) {
        let socket: LocalConnection = LocalConnection(path: socketPath, group: group)
        self.socket = socket
        backends = BackendClient(group: group) {
            try await socket.connection().openStream($0.streamTarget).stream
        }
    }

    /// Returns a `PodMetricsList`.
    func podMetrics(namespace: String, labelSelector: String) async throws -> JSON {
        let escaped: [String] = labelSelector.utf8.map {
            ($0 < 16 ? "%0" : "%") + String($0, radix: 16)
        }
        let path: String = "/apis/metrics.k8s.io/v1beta1/namespaces/\(namespace)/pods"
        let response: HTTPClientResponse = try await socket.connection()
            .request(HTTPClientRequest(target: path + "?labelSelector=" + escaped.joined()))
        let body: JSON = try JSON.parse(response.body)
        guard response.status == 200 else {
            throw HTTPError(.refused, body["message"]?.stringValue ?? "status \(response.status)")
        }
        return body
    }
}
