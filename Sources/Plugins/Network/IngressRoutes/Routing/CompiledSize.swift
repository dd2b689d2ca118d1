import Basics
import Documents
package import NetworkBudget
import Objects
import Views

/// Upper estimates, in bytes, of what multiplies when routes are compiled.
package enum CompiledSize {
    /// With the states that RE2 gathers while it matches.
    static let pattern: Int = IngressLimits.patternMemoryBytes
    /// In one list of a Service's port, with its token for affinity.
    package static let endpoint: Int = 384
    /// A hostname with a certificate.
    static let certificateHost: Int = 512
    /// The table for one hostname on one listener.
    static let ruleTable: Int = 1_536
    /// One match in such a table.
    static let placement: Int = 256
    /// A listener, a host with its redirects, or a backend without its endpoints.
    package static let entry: Int = 2_048
    static let tlsContext: Int = 16 << 10
    /// For each byte of a certificate or password file, as text and parsed.
    package static let credentialFactor: Int = 6

    static func ingress(_ object: Object) -> Int {
        let ingress = NetworkingV1.Ingress(object.json)
        let rules: [NetworkingV1.IngressRule] = ingress.spec.rules
        var bytes: Int = (2 + rules.count) * entry + object.spec.compiledBytes
        for (key, value) in ingress.metadata.annotations where !key.hasPrefix("kubectl.") {
            bytes += 256 + 16 * value.utf8.count
        }
        let paths = Set(rules.flatMap { $0.http.paths.map(\.path) })
        bytes += pattern * paths.count(where: PathPattern.needsCompiling)
        return bytes + certificateHost * rules.count
            * ingress.spec.tls.count(where: \.hosts.isEmpty)
    }
}

/// Where routes and their backends are charged.
package struct RouteAccounts: Sendable {
    package let routes: BudgetAccount
    package let backends: BudgetAccount

    package init(_ budget: SharedBudget = SharedBudget()) {
        routes = budget.account(.rules, ifRefused: "Its rules are not served")
        backends = budget.account(.referenced, ifRefused: "Routes do not reach the Service")
    }
}

extension RouteOwner {
    func claim(_ bytes: Int) -> MemoryClaim {
        MemoryClaim(bytes, for: identity, createdSeconds: createdSeconds)
    }
}
