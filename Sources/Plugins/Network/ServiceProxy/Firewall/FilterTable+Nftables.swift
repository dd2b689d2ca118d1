package import Documents
import KernelState
import Kinds

extension FilterTable {
    /// Reads the items of `nft --json list table NAME`.
    package init(nftables items: [JSON], name: String) {
        self.init(name: name, family: IPFamily.allCases.first { name.hasPrefix($0.nft + " ") })
        for item in items {
            if let chain = item["chain"], let name = chain["name"]?.stringValue,
                let hook = chain["hook"]?.stringValue
            {
                baseChains.append(
                    BaseChain(name: name, hook: hook, dropsByDefault: chain["policy"] == "drop"))
            } else if let rule = item["rule"], let chain = rule["chain"]?.stringValue {
                chains[chain, default: []] += Self.rules(rule["expr"]?.elements ?? [])
            }
        }
    }

    /// A verdict map gives one rule for each of its entries.
    private static func rules(_ statements: [JSON]) -> [Rule] {
        var matches: [Match] = []
        for statement in statements {
            if let verdict = verdict(statement) {
                return [Rule(matches: matches, verdict: verdict)]
            }
            if let map = statement["vmap"] {
                guard let entries = map.path("data", "set")?.elements else {
                    return [Rule(matches: matches, verdict: .accept)]
                }
                return entries.map(\.elements).compactMap { entry in
                    entry.last.flatMap(verdict).map {
                        Rule(matches: matches + [match(map["key"], "==", entry.first)], verdict: $0)
                    }
                }
            }
            guard !["counter", "log"].contains(content(statement)?.key) else { continue }
            let found = statement["match"]
            matches.append(match(found?["left"], found?["op"]?.stringValue, found?["right"]))
        }
        return []
    }

    /// Each statement or expression is an object with one member, which names its kind.
    private static func content(_ item: JSON?) -> JSONObject.Member? {
        item?.objectValue?.first { _ in true }
    }

    private static func verdict(_ statement: JSON) -> Verdict? {
        guard let member = content(statement) else { return nil }
        switch member.key {
        case "accept", "queue": return .accept
        case "drop", "reject": return .drop
        case "return": return .return
        case "jump": return member.value["target"]?.stringValue.map(Verdict.jump)
        case "goto": return member.value["target"]?.stringValue.map(Verdict.goto)
        default: return nil
        }
    }

    private static func match(_ left: JSON?, _ comparison: String?, _ right: JSON?) -> Match {
        guard let subject = content(left)?.value, let right,
            ["==", "!=", "in"].contains(comparison),
            let field = (subject["key"] ?? subject["field"])?.stringValue
        else { return { _ in nil } }
        let header = subject["protocol"]?.stringValue
        let values = right["set"]?.arrayValue ?? right.arrayValue ?? [right]
        let isEqual = match(anyOf: values.map(text), isNegated: comparison == "!=") { flow, value in
            switch field {
            case "saddr": flow.isFrom(value)
            case "daddr": flow.isTo(value)
            case "iif", "iifname": flow.enters(value)
            case "oif", "oifname": flow.leaves(value)
            case "l4proto", "nexthdr": flow.uses(value)
            case "protocol" where header == "ip": flow.uses(value)
            case "nfproto": flow.family.rawValue.lowercased() == value
            case "dport": flow.hasPort(value)
            case "state", "status": flow.hasState(value)
            default: nil
            }
        }
        return { flow in
            let headers = [nil, "ether", "vlan", "th", flow.family.nft, flow.transport.rawValue]
            return headers.contains(header) ? isEqual(flow) : false
        }
    }

    /// The value as iptables would write it. Nil for a named set.
    private static func text(_ value: JSON) -> String? {
        if let base = value.path("prefix", "addr")?.stringValue {
            return value.path("prefix", "len")?.intValue.map { "\(base)/\($0)" }
        }
        if let ends = value["range"]?.elements.compactMap(\.intValue), ends.count == 2 {
            return "\(ends[0]):\(ends[1])"
        }
        guard let word = value.stringValue else { return value.intValue.map { "\($0)" } }
        return word.hasPrefix("@") ? nil : word
    }
}
