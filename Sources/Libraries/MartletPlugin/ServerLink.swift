package import Admission
import Basics
package import Documents
import DynamicAdmission
import HTTP
import Host
import KubernetesClient
package import Logging
import NIOCore
import ObjectCache
package import Objects
import Pipeline
package import PluginCore
import Reconciling
package import RemoteStore
import Store
package import Streams

/// What a plugin process gets from its server: the store, and the way to the nodes.
package struct ServerLink: Sendable {
    package let store: RemoteStore
    package let backends: BackendClient
    private let api: KubernetesClient

    package init(_ link: PluginLink) {
        let group: any EventLoopGroup = link.group
        store = link.store
        let socket = LocalConnection(path: link.socketPath, group: group)
        api = KubernetesClient { request, body in
            try await withTimeout(milliseconds: 30_000) {
                try await socket.connection().request(request, body: body)
            }
        }
        backends = BackendClient(group: group) {
            try await socket.connection().openStream($0.streamTarget).stream
        }
    }

    package func environment(
        namesOnly: [ResourceKind], serviceRange: String?, admission: AdmissionSettings,
        log: Logger
    ) throws -> PluginEnvironment {
        guard let services = serviceRange.map(ServiceAllocator.init(cidr:)) ?? .standard else {
            throw Plugin.StartError(description: "\(serviceRange ?? "") is no range for Services")
        }
        let cache = ObjectCache(store: store, namesOnly: namesOnly, log: log)
        var environment = PluginEnvironment()
        var pipeline: WritePipeline = .standard(
            cache: cache, services: services, backends: backends, log: log)
        admission.apply(to: &pipeline.plugins)
        environment.pipeline = pipeline
        environment.backends = backends
        return environment
    }

    /// Returns a `PodMetricsList`.
    package func podMetrics(namespace: String, labelSelector: String) async throws -> JSON {
        let escaped: String = PercentCoding.encode(labelSelector)
        let path: String = "/apis/metrics.k8s.io/v1beta1/namespaces/\(namespace)/pods"
        return try await api.call("GET", path + "?labelSelector=" + escaped)
    }

    /// Sends a request to an aggregated API. A response that is not JSON has the body `null`.
    /// With `needsOnlyMetadata`, the server may reduce the items of a list to their metadata.
    package func call(
        _ method: String, _ target: String, body: JSON? = nil, needsOnlyMetadata: Bool = false
    ) async throws -> (status: Int, body: JSON) {
        let partial: String = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,"
        var headers: HTTPHeaders = [
            "accept": (needsOnlyMetadata ? partial : "") + "application/json"
        ]
        if body != nil {
            let type: String = method == "PATCH" ? "merge-patch+json" : "json"
            headers.add("content-type", "application/" + type)
        }
        let request = HTTPClientRequest(method: method, target: target, headers: headers)
        let response: HTTPClientResponse = try await api.send(request, body?.bytes() ?? [])
        return (response.status, (try? JSON.parse(response.body)) ?? .null)
    }
}
