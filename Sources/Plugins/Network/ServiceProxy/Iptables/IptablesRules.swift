import Basics
import Crypto

/// The chains of the `nat` table that implement some routes, and the rules that lead to them.
struct IptablesRules {
    /// Cluster IPs are spread over this many chains by their low bits, so that a new connection
    /// is compared with only a fraction of them.
    static let bucketCount: UInt128 = 64

    private let prefix: String
    /// Rules by chain name.
    private(set) var chains: [String: [String]] = [:]
    /// Each is a chain name followed by a rule.
    private(set) var dispatch: Set<String> = []

    init(_ routes: RouteSet, prefix: String, host: HostTopology) {
        self.prefix = prefix
        for route in routes.routes { add(route, host) }
        for (frontend, route) in routes.frontends {
            let target: AddressPort = frontend.destination
            let bucket: UInt128 = target.address.value % Self.bucketCount
            let chain: String = route.origin == .clusterIP ? "CLUSTER-\(bucket)" : "EXTERNAL"
            dispatch.insert(
                "\(prefix)\(chain) -d \(target.address) -p \(frontend.transport.rawValue)"
                    + " --dport \(target.port) -m comment --comment \(route.name)"
                    + " -j \(name(route.name))")
        }
    }

    /// Chain names are limited to 28 characters.
    private func name(_ text: String) -> String {
        prefix + Bytes(SHA256.hash(data: Bytes(text.utf8)).prefix(8)).hex
    }

    private mutating func add(_ route: ServiceRoute, _ host: HostTopology) {
        let mark: String = "-j MARK --or-mark " + NftablesObjects.masqueradeMark
        var body: [String] = []
        switch route.masquerade {
        case .always: body.append(mark)
        case .outsideCluster: body.append("! -s \(host.clusterRange) \(mark)")
        case .never: break
        }
        if !host.filtersBridges { body.append("-s \(host.clusterRange) \(mark)") }
        for rule in route.sourceRules {
            body += rules(rule.action, of: route).map { "-s \(rule.source) \($0)" }
        }
        if let action = route.hostAction {
            body += ([mark] + rules(action, of: route)).map { "-m addrtype --src-type LOCAL " + $0 }
        }
        body += rules(route.action, of: route)
        if let allowed = route.allowedSources {
            let inner: String = name(route.name + "/allowed")
            chains[inner] = body
            body = allowed.map { "-s \($0) -j \(inner)" } + rules(.drop, of: route)
        }
        chains[name(route.name)] = body
    }

    private func rules(_ action: ServiceRoute.Action, of route: ServiceRoute) -> [String] {
        guard case .forward(let backends) = action else {
            return ["-j \(prefix)\(action == .drop ? "DROP" : "REJECT")"]
        }
        var returning: [String] = []
        var choices: [String] = []
        for (index, backend) in backends.enumerated() {
            var rule: String = "-p \(route.transport.rawValue) -j DNAT --to-destination \(backend)"
            if let seconds = route.affinitySeconds {
                let recent: String = "-m recent --name " + name("\(route.portName)/\(backend)")
                returning.append("\(recent) --update --seconds \(seconds) --reap \(rule)")
                rule = "\(recent) --set \(rule)"
            }
            let share: Double = 1 / Double(backends.count - index)
            choices.append(
                share < 1 ? "-m statistic --mode random --probability \(share) \(rule)" : rule)
        }
        return returning + choices
    }
}
