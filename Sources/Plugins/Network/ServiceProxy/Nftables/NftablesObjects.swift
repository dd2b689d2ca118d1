import Basics
import KernelState
import Kinds

/// The chains, sets and elements that implement some routes.
struct NftablesObjects {
    struct Element: Hashable {
        let set: String
        let key: String
    }

    /// Up to this many backends get a rule each. An anonymous map for every Service would slow
    /// down each later update, because nft reads all sets of the table before it changes one.
    private static let linearBackendsMax: Int = 16
    /// The bit that kube-proxy uses for the same purpose, which other software leaves alone.
    static let masqueradeMark: String = "0x4000"

    private let family: IPFamily
    /// Rules by chain name.
    private(set) var chains: [String: [String]] = [:]
    /// Declarations by set name. The name determines the declaration.
    private(set) var sets: [String: String] = [:]
    /// The text that follows each key; empty in a set.
    private(set) var elements: [Element: String] = [:]

    init(_ routes: RouteSet, host: HostTopology) {
        family = host.family
        for route in routes.routes {
            let body: [String] = rules(route, host)
            chains["service-" + route.name] = body
        }
        for (frontend, route) in routes.frontends {
            let target: AddressPort = frontend.destination
            let external: String = route.isPooled ? "pool-ips" : "external-ips"
            let element = Element(
                set: route.origin == .clusterIP ? "cluster-ips" : external,
                key: "\(target.address) . \(frontend.transport.rawValue) . \(target.port)")
            elements[element] = " : goto service-" + route.name
        }
        for address in routes.backendAddresses {
            elements[Element(set: "hairpins", key: "\(address) . \(address)")] = ""
        }
    }

    private mutating func rules(_ route: ServiceRoute, _ host: HostTopology) -> [String] {
        var body: [String] = []
        if let allowed = route.allowedSources {
            guard !allowed.isEmpty else { return ["drop"] }
            let list: String = allowed.map(\.description).joined(separator: ", ")
            body.append("\(family.nft) saddr != { \(list) } drop")
        }
        let mark: String = "meta mark set meta mark | " + Self.masqueradeMark
        let inside: String = "\(family.nft) saddr \(host.clusterRange) "
        switch route.masquerade {
        case .always: body.append(mark)
        case .outsideCluster: body.append("\(family.nft) saddr != \(host.clusterRange) " + mark)
        case .never: break
        }
        if !host.filtersBridges { body.append(inside + mark) }
        for rule in route.sourceRules {
            body += rules(rule.action, of: route).map { "\(family.nft) saddr \(rule.source) \($0)" }
        }
        if let action = route.hostAction {
            body += ([mark] + rules(action, of: route)).map { "fib saddr type local " + $0 }
        }
        if host.usesIPVS, case .forward = route.action, VirtualServers.serves(route, host) {
            return body + ["accept"]
        }
        return body + rules(route.action, of: route)
    }

    private mutating func rules(_ action: ServiceRoute.Action, of route: ServiceRoute) -> [String] {
        guard case .forward(let backends) = action else {
            return [action == .drop ? "drop" : "goto refuse"]
        }
        let dnat: String = "meta l4proto \(route.transport.rawValue) dnat"
        var body: [String] = []
        if let seconds = route.affinitySeconds {
            var choices: [String] = []
            for backend in backends {
                // A name cannot have a colon.
                let address: String =
                    family == .ipv4 ? backend.address.description : backend.address.bytes.hex
                let set: String =
                    "affinity-\(route.portName)/\(address)/\(backend.port)/\(seconds)"
                sets[set] =
                    "{ type \(family.nftType); flags dynamic,timeout; timeout \(seconds)s; }"
                let choice: String = "update @\(set) { \(family.nft) saddr } \(dnat) to \(backend)"
                body.append("\(family.nft) saddr @\(set) \(choice)")
                choices.append(choice)
            }
            // A client that no longer fits into the sets falls through to the plain rules.
            body += Self.oneOf(choices)
        }
        guard backends.count > Self.linearBackendsMax else {
            return body + Self.oneOf(backends.map { "\(dnat) to \($0)" })
        }
        let entries: [String] = backends.enumerated().map { "\($0) : \($1.address) . \($1.port)" }
        let map: String = "map { \(entries.joined(separator: ", ")) }"
        let choice: String = "numgen random mod \(backends.count) \(map)"
        return body + ["\(dnat) \(family.nft) addr . port to \(choice)"]
    }

    /// Rules that run one of the statements, each with the same probability.
    private static func oneOf(_ statements: [String]) -> [String] {
        statements.enumerated().map { (index: Int, statement: String) -> String in
            let remaining: Int = statements.count - index
            return remaining == 1 ? statement : "numgen random mod \(remaining) 0 \(statement)"
        }
    }
}
