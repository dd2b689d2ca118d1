import HTTP
import Kinds
import NIOCore
import NIOPosix
import ObjectCache
import Objects
import Streams
import Views

/// Finds the node behind a pod or Service port and connects through its tunnel.
struct BackendResolver: Sendable {
    /// Started by the first call to a backend.
    static let group: any EventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    /// The event loop of the calling request, if it runs on one.
    static var nearestGroup: any EventLoopGroup {
        MultiThreadedEventLoopGroup.currentEventLoop ?? group
    }

    let cache: ObjectCache
    let tunnels: AgentTunnels

    func dial(_ backend: Backend) async throws -> ByteStream {
        switch backend {
        case .address(let host, let port):
            return try await .connect(host: host, port: port, rule: .forObjects, group: Self.group)
        case .pod(let namespace, let name, let port):
            let pod = CoreV1.Pod(try await read(.pod, namespace, name))
            return try await tunnels.route(to: pod, cache).dial(pod, port: port)
        case .service(let namespace, let name, let port):
            let candidates: [Backend] = try await endpoints(namespace, name, port: String(port))
            var failure: any Error = Self.noEndpoints(name)
            for candidate in candidates.shuffled().prefix(3) {
                do { return try await dial(candidate) } catch { failure = error }
            }
            throw failure
        }
    }

    /// The ready endpoints of the Service port with this number or name.
    func endpoints(_ namespace: String, _ name: String, port: String) async throws -> [Backend] {
        let spec: CoreV1.ServiceSpec = CoreV1.Service(try await read(.service, namespace, name))
            .spec
        if !spec.externalName.isEmpty, let number = Int(port) {
            return [.address(host: spec.externalName, port: number)]
        }
        let ports: [CoreV1.ServicePort] = spec.ports.filter { $0.protocol == "TCP" }
        let only: CoreV1.ServicePort? = port.isEmpty && ports.count == 1 ? ports[0] : nil
        guard let chosen = only ?? ports.first(where: { $0.name == port || "\($0.port)" == port })
        else {
            throw APIError.serviceUnavailable(
                "no service port \(port) found for service \"\(name)\"")
        }
        let labels = try LabelSelector(parsing: "kubernetes.io/service-name=\(name)")
        let slices: CachedList = try await cache.list(
            ObjectSelector(.endpointSlice, namespace: namespace, labels: labels), .local)
        var result: [Backend] = []
        for object in slices.objects.compactMap(\.object) {
            let slice = DiscoveryV1.EndpointSlice(object)
            guard slice.addressType != "FQDN",
                let number = slice.ports.first(where: { ($0.name ?? "") == chosen.name })?.port
            else { continue }
            for endpoint in slice.endpoints where endpoint.conditions.ready != false {
                let target: CoreV1.ObjectReference = endpoint.targetRef
                if target.kind == "Pod", ["", namespace].contains(target.namespace) {
                    result.append(.pod(namespace: namespace, name: target.name, port: Int(number)))
                } else if let address = endpoint.addresses.first {
                    result.append(.address(host: address, port: Int(number)))
                }
            }
        }
        return result
    }

    private func read(_ kind: ResourceKind, _ namespace: String, _ name: String) async throws
        -> Object
    {
        let found = try await cache.object(kind, namespace: namespace, name: name, .local)
        guard let object = found?.object else { throw APIError.notFound(kind, name) }
        return object
    }

    static func noEndpoints(_ name: String) -> APIError {
        .serviceUnavailable("no endpoints available for service \"\(name)\"")
    }
}
