package import Objects
package import Reconciling

/// The routes of all namespaces, merged by host. Pure.
package struct RoutePlan: Sendable {
    package private(set) var router: Router = Router()
    private var namespaces: [String: NamespaceRoutes] = [:]
    /// The namespaces that have rules for each host.
    private var users: [String: Set<String>] = [:]
    private var conflicts: [String: [EventRecord]] = [:]

    package init(tlsPort: Int? = nil) { router.tlsPort = tlsPort }

    package var warnings: [EventRecord] {
        namespaces.values.flatMap(\.warnings) + conflicts.values.joined()
    }

    /// Costs in proportion to the rules for the hosts that the namespace names or named.
    package mutating func update(_ new: NamespaceRoutes) {
        let name: String = new.namespace
        let old: NamespaceRoutes? = namespaces[name]
        namespaces[name] = new.entries.isEmpty ? nil : new
        router.endpoints[name] = new.endpoints.isEmpty ? nil : new.endpoints
        for host in (old?.hosts ?? [:]).keys where new.hosts[host] == nil {
            users[host]?.remove(name)
            merge(host)
        }
        for host in new.hosts.keys {
            users[host, default: []].insert(name)
            merge(host)
        }
        for host in Set((old?.unservedGuards ?? []).map(\.host)) {
            router.unserved.values[host]?[name] = nil
            if router.unserved.values[host]?.isEmpty == true { router.unserved.values[host] = nil }
        }
        for path in new.unservedGuards {
            router.unserved.values[path.host, default: [:]][name, default: []].append(path)
        }
        guard old?.oldestDefault != nil || new.oldestDefault != nil else { return }
        router.lastResort =
            namespaces.values.compactMap(\.oldestDefault).min { $0.owner.precedes($1.owner) }?
            .backend
    }

    /// Takes the pins from Martlet's own IngressClass, which is nil if it does not exist.
    package mutating func setPins(from holder: Object?) {
        router.pins = Dictionary(grouping: AuthenticationPin.all(in: holder), by: \.target.host)
    }

    private mutating func merge(_ host: String) {
        let names: Set<String> = users[host] ?? []
        var claims: [HostRoutes.Claim] = names.flatMap { namespaces[$0]?.hosts[host] ?? [] }
        if names.count > 1 { claims.sort { $0.owner.precedes($1.owner) } }
        if names.isEmpty { users[host] = nil }
        let routes: HostRoutes? = claims.isEmpty ? nil : HostRoutes(host: host, claims: claims)
        router.hosts.values[host] = routes
        router.passthroughs.remove(host)
        if routes?.passthrough != nil { router.passthroughs.insert(host) }
        router.wildcards.remove(host)
        if routes != nil, host.hasPrefix("*") { router.wildcards.insert(host) }
        let warnings: [EventRecord] =
            routes.map { $0.warnings + $0.authenticationWarnings(host: host, claims: claims) } ?? []
        conflicts[host] = warnings.isEmpty ? nil : warnings
    }
}
