import Basics

/// The chains with one prefix and the jumps to them, in a form that is the same for a script and
/// for what `iptables-save` prints after it. Pure.
package struct IptablesContent: Sendable {
    /// Options that change nothing, and that only one side spells out.
    private static let defaults: Set<String> = [
        "--rsource", "--mask 255.255.255.255", "--mask ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff",
        "--reject-with icmp-port-unreachable", "--reject-with icmp6-port-unreachable",
        "-s 0.0.0.0/0", "-s ::/0",
    ]

    /// The rules of each chain, by its table and name.
    private var chains: [String: [String]] = [:]

    /// `isUnordered` tells the chains in which no packet matches two rules.
    package init(_ lines: [String], prefix: String, isUnordered: (String) -> Bool) {
        var table: String = ""
        for line in lines {
            let words: [String] = Self.words(line)
            if line.hasPrefix("*") {
                table = String(line.dropFirst())
            } else if line.hasPrefix(":" + prefix) {
                chains["\(table) \(words[0].dropFirst())"] = []
            } else if words.count > 1, ["-A", "-I"].contains(words[0]),
                words[1].hasPrefix(prefix) || words.last?.hasPrefix(prefix) == true
            {
                chains["\(table) \(words[1])", default: []].append(Self.rule(words[2...]))
            }
        }
        for name in Array(chains.keys) where isUnordered(name) { chains[name]?.sort() }
    }

    /// Names a chain that is not as in `wanted`. Nil if there is none.
    package func difference(from wanted: IptablesContent) -> String? {
        Set(chains.keys).union(wanted.chains.keys).filter { chains[$0] != wanted.chains[$0] }.min()
    }

    /// The words of a line, without quotation marks.
    package static func words(_ line: some StringProtocol) -> [String] {
        Bytes(line.utf8).split { $0 == 0x20 || $0 == 0x22 }
            .map { String(decoding: $0, as: UTF8.self) }
    }

    private static func rule(_ words: ArraySlice<String>) -> String {
        var options: [[String]] = []
        for word in words {
            if options.isEmpty || word == "!" || word.hasPrefix("-") && options.last != ["!"] {
                options.append([])
            }
            options[options.count - 1].append(word)
        }
        return options.filter { $0[0] != "-m" }.map(option).filter { !defaults.contains($0) }
            .sorted().joined(separator: " ")
    }

    private static func option(_ words: [String]) -> String {
        guard words.count == 2 else { return words.joined(separator: " ") }
        switch words[0] {
        case "--or-mark": return "--set-xmark \(words[1])/\(words[1])"
        // The kernel keeps a multiple of 2^-31.
        case "--probability": return "--probability \(((Double(words[1]) ?? 0) * 0x1p31).rounded())"
        case "-s", "-d":
            let length: String = IPAddress(words[1]).map { "/\($0.bitWidth)" } ?? ""
            let parts: [String] = words[1].split(separator: "/").map {
                IPAddress(String($0))?.description ?? String($0)
            }
            return "\(words[0]) \(parts.joined(separator: "/"))\(length)"
        default: return words.joined(separator: " ")
        }
    }
}
