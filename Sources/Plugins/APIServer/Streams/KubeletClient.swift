import Basics
import Documents
public import HTTP
import Kinds
import ObjectCache
import Objects
import Streams
import Views

/// The identity with which an API server calls kubelets.
public struct KubeletCredentials: Sendable {
    /// A default binding gives this user the role `system:kubelet-api-admin`.
    public static let userName: String = "kube-apiserver-kubelet-client"

    let certificate: @Sendable () throws -> TLSCertificate

    public init(certificate: @escaping @Sendable () throws -> TLSCertificate) {
        self.certificate = certificate
    }
}

/// Calls the HTTPS port of a node that runs a kubelet, and so has no tunnel.
///
/// As with kube-apiserver's defaults, the kubelet's certificate is not verified.
struct KubeletClient: Sendable {
    let host: String
    let port: Int
    private let tls: BackendTLS

    /// A node chooses its own addresses, so they must not lead to this host's loopback.
    static let client = BackendClient(group: BackendResolver.group) { backend in
        guard case .pod(_, let host, let port) = backend else { throw APIError.unknownPath }
        return try await .connect(
            host: host, port: port, rule: .forObjects, group: BackendResolver.group)
    }

    /// Nil for the Node of one of Martlet's agents, and for one that names no port.
    init?(_ node: Object, _ credentials: KubeletCredentials) throws {
        let version: String = node.status.path("nodeInfo", "kubeletVersion")?.stringValue ?? ""
        let number: Int64? = node.status.path("daemonEndpoints", "kubeletEndpoint", "Port")?
            .intValue
        let addresses: [CoreV1.NodeAddress] = CoreV1.Node(node).status.addresses
        let found: [CoreV1.NodeAddress] = ["InternalIP", "ExternalIP", "Hostname"].compactMap {
            type in addresses.first { $0.type == type }
        }
        guard !version.hasSuffix("+martlet"), let number, (1...65_535).contains(number),
            let address = found.first?.address
        else { return nil }
        host = address
        port = Int(number)
        tls = BackendTLS(
            authorityPEM: nil, certificate: try credentials.certificate(), verifies: false)
    }

    private var backend: Backend { .pod(namespace: "", name: host, port: port) }

    /// Returns at the head of the response.
    func get(_ target: String) async throws -> BackendResponse {
        try await withTimeout(milliseconds: 60_000) {
            try await Self.client.open(HTTPClientRequest(target: target), to: backend, tls: tls)
        }
    }

    func request(_ target: String, bytesMax: Int) async throws -> HTTPClientResponse {
        try await Self.client.request(
            HTTPClientRequest(target: target), to: backend, tls: tls, timeoutMilliseconds: 5_000,
            bodyBytesMax: bytesMax)
    }

    /// An exec, attach or port-forward at this path of the kubelet.
    func stream(_ target: String) -> StreamingURL {
        StreamingURL(target: target, at: backend, tls: tls, client: Self.client)
    }
}

/// The way from this server to a node and its pods.
enum NodeRoute: Sendable {
    case tunnel(HTTPClientConnection)
    case kubelet(KubeletClient)

    /// Opens a TCP connection to a port of a pod on this node.
    func dial(_ pod: CoreV1.Pod, port: Int) async throws -> ByteStream {
        guard case .tunnel(let tunnel) = self else {
            guard IPAddress(pod.status.podIP) != nil else {
                throw StreamRefusal(503, "pod \"\(pod.metadata.name)\" has no address")
            }
            return try await Self.connect(pod.status.podIP, port)
        }
        let backend: Backend = .pod(
            namespace: pod.metadata.namespace, name: pod.metadata.name, port: port)
        return try await tunnel.openStream(backend.streamTarget).stream
    }

    /// Opens a TCP connection to a port of the node itself.
    func dial(port: Int) async throws -> ByteStream {
        switch self {
        case .tunnel(let tunnel): try await tunnel.openStream("node/\(port)").stream
        case .kubelet(let kubelet): try await Self.connect(kubelet.host, port)
        }
    }

    private static func connect(_ host: String, _ port: Int) async throws -> ByteStream {
        try await .connect(host: host, port: port, rule: .forObjects, group: BackendResolver.group)
    }
}

extension AgentTunnels {
    /// Nil unless the node runs a kubelet.
    func kubelet(of node: String, _ cache: ObjectCache) async -> KubeletClient? {
        guard let kubeletCredentials,
            let object = try? await cache.object(.node, namespace: "", name: node, .local)?.object
        else { return nil }
        return try? KubeletClient(object, kubeletCredentials)
    }

    func route(to node: String, _ cache: ObjectCache) async throws(APIError) -> NodeRoute {
        if let tunnel = connection(to: node) { return .tunnel(tunnel) }
        if let kubelet = await kubelet(of: node, cache) { return .kubelet(kubelet) }
        return .tunnel(try await require(node: node))
    }

    func route(to pod: CoreV1.Pod, _ cache: ObjectCache) async throws(APIError) -> NodeRoute {
        guard !pod.spec.nodeName.isEmpty else {
            throw .badRequest("pod \(pod.metadata.name) does not have a host assigned")
        }
        return try await route(to: pod.spec.nodeName, cache)
    }
}
