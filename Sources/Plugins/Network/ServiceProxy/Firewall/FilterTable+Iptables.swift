package import Kinds

extension FilterTable {
    /// Reads the output of `iptables -S`.
    package init(iptables listing: String, family: IPFamily) {
        self.init(name: nil, family: family)
        for line in listing.split(separator: "\n") {
            // Comments and log prefixes are quoted.
            let words = line.replacing("\\\"", with: "")
                .split(separator: "\"", omittingEmptySubsequences: false).enumerated()
                .flatMap { $0.offset.isMultiple(of: 2) ? $0.element.split(separator: " ") : [] }
                .map(String.init)
            guard words.count > 1 else { continue }
            let chain = words[1]
            if words[0] == "-P" {
                let drops = words.last == "DROP"
                baseChains.append(
                    BaseChain(name: chain, hook: chain.lowercased(), dropsByDefault: drops))
            } else if let rule = Self.rule(words.dropFirst(2)) {
                chains[chain, default: []].append(rule)
            }
        }
    }

    private static func rule(_ words: ArraySlice<String>) -> Rule? {
        var matches: [Match] = []
        for index in words.indices.dropLast() where words[index].hasPrefix("-") {
            let value = words[index + 1]
            switch (words[index], value) {
            case ("-j", "ACCEPT"), ("-j", "NFQUEUE"):
                return Rule(matches: matches, verdict: .accept)
            case ("-j", "DROP"), ("-j", "REJECT"): return Rule(matches: matches, verdict: .drop)
            case ("-j", "RETURN"): return Rule(matches: matches, verdict: .return)
            // A target such as LOG acts as an empty chain.
            case ("-j", _): return Rule(matches: matches, verdict: .jump(value))
            case ("-g", _): return Rule(matches: matches, verdict: .goto(value))
            case ("-m", "tcp"), ("-m", "udp"), ("-m", "multiport"), ("-m", "conntrack"),
                ("-m", "state"), ("-m", "comment"), ("--comment", _):
                continue
            case (let option, _):
                let values = value.split(separator: ",").map { Optional(String($0)) }
                let isNegated = words[..<index].last == "!"
                matches.append(match(anyOf: values, isNegated: isNegated) { test(option, $0, $1) })
            }
        }
        return nil
    }

    private static func test(_ option: String, _ flow: Flow, _ value: String) -> Bool? {
        switch option {
        case "-s": flow.isFrom(value)
        case "-d": flow.isTo(value)
        case "-i": flow.enters(value)
        case "-o": flow.leaves(value)
        case "-p": flow.uses(value)
        case "--dport", "--dports": flow.hasPort(value)
        case "--ctstate", "--state": flow.hasState(value)
        default: nil
        }
    }
}
