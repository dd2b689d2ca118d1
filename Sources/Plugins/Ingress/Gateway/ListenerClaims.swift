import Reconciling

/// Whose listener it is.
struct Claimant: Hashable {
    let gateway: ObjectReference
    /// That of the Gateway, or of the ListenerSet that adds the listener.
    let namespace: String

    func mayOverlap(_ other: Claimant) -> Bool {
        gateway == other.gateway
            || gateway.namespace == other.gateway.namespace && namespace == other.namespace
    }
}

/// What older Gateways have taken on one set of addresses. Pure.
///
/// The most specific listener gets a request, so a listener takes requests from any other whose
/// hostname covers its own. Only Gateways of one namespace may do that to each other.
struct ListenerClaims {
    private var uses: [ListenerPort: PortUse] = [:]
    private var holders: [ListenerKey: Claimant] = [:]
    /// Those with a listener that each hostname covers.
    private var covered: [ListenerKey: Set<Claimant>] = [:]

    /// Why the listener of this Gateway cannot be served beside the older ones.
    func conflict(_ key: ListenerKey, use: PortUse, of claimant: Claimant) -> Fault? {
        if uses[key.transportPort] ?? use != use {
            return Fault("ProtocolConflict", "port \(key.port) is used with another protocol")
        }
        let isShared: Bool =
            covered[key]?.contains { !$0.mayOverlap(claimant) } == true
            || Self.covering(key).contains {
                holders[$0]?.mayOverlap(claimant) == false
            }
        if isShared {
            return Fault(
                "HostnameConflict",
                "an older Gateway in another namespace has an overlapping hostname on port"
                    + " \(key.port)")
        }
        return holders[key].map {
            let owner: String =
                $0.gateway == claimant.gateway
                ? "an older listener" : "the older Gateway \($0.gateway.name)"
            return Fault("HostnameConflict", "\(owner) has this port and hostname")
        }
    }

    mutating func add(_ key: ListenerKey, use: PortUse, of claimant: Claimant) {
        uses[key.transportPort] = use
        holders[key] = claimant
        for wider in Self.covering(key) { covered[wider, default: []].insert(claimant) }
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
