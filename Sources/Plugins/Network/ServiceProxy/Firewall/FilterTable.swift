import Kinds

/// A firewall's rules, as far as Martlet understands them.
///
/// A match that it does not understand may go either way, so it finds only certain blocks.
package struct FilterTable {
    /// Nil stands for "perhaps".
    typealias Match = (Flow) -> Bool?

    enum Verdict {
        case accept, drop, `return`
        case jump(String)
        case goto(String)
    }

    struct Rule {
        let matches: [Match]
        let verdict: Verdict
    }

    struct BaseChain {
        let name: String
        let hook: String
        let dropsByDefault: Bool
    }

    private enum Outcome {
        case mayAccept, mayReturn
        case dropped(by: String)
    }

    /// What follows `iptables` in the name of the program that changes the table.
    var programSuffix: String = ""
    /// As in `inet filter`. Nil for the filter table of iptables.
    let name: String?
    /// Nil for both.
    let family: IPFamily?
    var baseChains: [BaseChain] = []
    var chains: [String: [Rule]] = [:]

    /// The base chains that no packet of the flow gets through, each with the chain that drops it.
    func blocks(of flow: Flow) -> [(base: String, chain: String)] {
        guard family ?? flow.family == flow.family else { return [] }
        var known: [String: Outcome] = [:]
        return baseChains.filter { $0.hook == flow.hook }.compactMap { base in
            switch outcome(of: base.name, for: flow, &known) {
            case .mayAccept: nil
            case .mayReturn: base.dropsByDefault ? (base.name, base.name) : nil
            case .dropped(let chain): (base.name, chain)
            }
        }
    }

    /// Holds if the test holds for one of the values. A value that is not understood is nil.
    static func match(
        anyOf values: [String?], isNegated: Bool, _ test: @escaping (Flow, String) -> Bool?
    ) -> Match {
        { flow in
            let answers = values.map { value in value.flatMap { test(flow, $0) } }
            if answers.contains(true) { return !isNegated }
            return answers.contains(nil) ? nil : isNegated
        }
    }

    /// The best that can happen to the flow. The kernel allows no loops among chains.
    private func outcome(of chain: String, for flow: Flow, _ known: inout [String: Outcome])
        -> Outcome
    {
        if let outcome = known[chain] { return outcome }
        var best: Outcome?
        rules: for rule in chains[chain] ?? [] {
            let answers = rule.matches.map { $0(flow) }
            guard !answers.contains(false) else { continue }
            let result: Outcome =
                switch rule.verdict {
                case .accept: .mayAccept
                case .drop: .dropped(by: chain)
                case .return: .mayReturn
                case .jump(let next), .goto(let next): outcome(of: next, for: flow, &known)
                }
            switch (result, rule.verdict) {
            case (.mayAccept, _): return .mayAccept
            case (.mayReturn, .jump): continue rules
            case (.mayReturn, _): best = result
            case (.dropped, _): break
            }
            if !answers.contains(nil) {
                best = best ?? result
                break
            }
        }
        known[chain] = best ?? .mayReturn
        return best ?? .mayReturn
    }
}
