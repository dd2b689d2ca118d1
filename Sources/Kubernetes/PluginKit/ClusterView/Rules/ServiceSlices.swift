import Kinds
import ObjectCache
public import Objects

/// The labels that tie Services, their endpoints and Nodes together.
public enum ServiceLabels {
    public static let serviceName: String = "kubernetes.io/service-name"
    public static let managedBy: String = "endpointslice.kubernetes.io/managed-by"
    public static let skipMirror: String = "endpointslice.kubernetes.io/skip-mirror"
    public static let headless: String = "service.kubernetes.io/headless"
    public static let zone: String = "topology.kubernetes.io/zone"
}

extension ClusterView {
    /// Fast when the view has the `.label` index on EndpointSlices.
    public func endpointSlices(of service: ObjectReference) -> [Object] {
        all(.endpointSlice, index: .label, key: "\(ServiceLabels.serviceName)=\(service.name)")
            .filter { $0.namespace == service.namespace }
    }
}

extension Change {
    /// The Services that a change of a Service, an Endpoints object or an EndpointSlice concerns.
    public var services: [ObjectReference] {
        var names: [String?] = []
        if kind == .service || kind == .endpoints {
            names = [latest.name]
        } else if kind == .endpointSlice {
            names = [old?.label(ServiceLabels.serviceName), new?.label(ServiceLabels.serviceName)]
        }
        return names.compactMap { name in
            name.map { ObjectReference(.service, namespace: latest.namespace, name: $0) }
        }
    }
}
