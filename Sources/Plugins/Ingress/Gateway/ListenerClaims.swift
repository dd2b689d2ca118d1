import Reconciling

/// What older Gateways have taken on one set of addresses. Pure.
///
/// The most specific listener gets a request, so a listener takes requests from any other whose
/// hostname covers its own. Only Gateways of one namespace may do that to each other.
struct ListenerClaims {
    private var uses: [ListenerPort: PortUse] = [:]
    private var holders: [ListenerKey: ObjectReference] = [:]
    /// The namespaces with a listener that each hostname covers.
    private var covered: [ListenerKey: Set<String>] = [:]

    /// Why the listener of this Gateway cannot be served beside the older ones.
    func conflict(_ key: ListenerKey, use: PortUse, of gateway: ObjectReference) -> Fault? {
        if uses[key.transportPort] ?? use != use {
            return Fault("ProtocolConflict", "port \(key.port) is used with another protocol")
        }
        let isShared: Bool =
            covered[key]?.contains { $0 != gateway.namespace } == true
            || Self.covering(key).contains {
                holders[$0]?.namespace ?? gateway.namespace != gateway.namespace
            }
        if isShared {
            return Fault(
                "HostnameConflict",
                "an older Gateway in another namespace has an overlapping hostname on port"
                    + " \(key.port)")
        }
        return holders[key].map {
            let owner: String = $0 == gateway ? "an older listener" : "the older Gateway \($0.name)"
            return Fault("HostnameConflict", "\(owner) has this port and hostname")
        }
    }

    mutating func add(_ key: ListenerKey, use: PortUse, of gateway: ObjectReference) {
        uses[key.transportPort] = use
        holders[key] = gateway
        for wider in Self.covering(key) { covered[wider, default: []].insert(gateway.namespace) }
    }

    /// Each hostname that covers the key's, on its port.
    private static func covering(_ key: ListenerKey) -> [ListenerKey] {
        let name: String = key.hostname
        let wildcards: [String] = name.indices.filter { name[$0] == "." }.map { "*\(name[$0...])" }
        return ([name, ""] + wildcards).map {
            ListenerKey(port: key.port, isUDP: key.isUDP, hostname: $0)
        }
    }
}
