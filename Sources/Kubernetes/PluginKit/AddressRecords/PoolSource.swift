import Basics
import Documents
import Kinds
package import Objects

/// Where a cluster's pool comes from, and which Services take their addresses from it.
package enum PoolSource: Sendable, Hashable {
    /// The ConfigMap, if there is one. Hosts announce these addresses.
    case stored
    /// On a single machine, whose own routes reach these addresses. A Service gets one only if it
    /// asks for it, or if it can have no node's address.
    case local(services: AddressPool, gateways: AddressPool)

    /// Nil if there is none. `configMap` is the stored pool.
    package func pool(for service: Object, configMap: Object?)
        -> Result<AddressPool, AddressPool.Invalid>?
    {
        if case .local(let services, let gateways) = self {
            return .success(ServiceAddress.isForGateway(service) ? gateways : services)
        }
        guard let configMap else { return nil }
        do { return .success(try AddressPool(configMap: configMap)) } catch {
            return .failure(error)
        }
    }

    /// Whether the Service's addresses are to come from the pool rather than from the nodes.
    package func serves(_ service: Object, configMap: Object?) -> Bool {
        guard service.spec["type"] == "LoadBalancer" else { return false }
        guard service.spec["loadBalancerClass"] == nil else {
            return ServiceAddress.isForProxy(service)
        }
        if service.annotation(ServiceAddress.wishAnnotation) != nil { return true }
        let wish: String? = ServiceAddress.wishes(of: service).first
        let hasRecord: Bool = !ServiceAddress.all(of: service).isEmpty
        switch pool(for: service, configMap: configMap) {
        case nil: return false
        // A mistake in the ConfigMap must not change the address of any Service.
        case .failure: return hasRecord || wish == nil
        case .success(let pool):
            if let wish { return IPAddress(wish).map(pool.contains) == true }
            let fits: Bool = service.clusterIPs.contains { pool.has($0.family) }
            return fits && (self == .stored || hasRecord && !ServiceAddress.isOnNodes(service))
        }
    }
}
