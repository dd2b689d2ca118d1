package import Basics
import Kinds

/// Reads the rules of the CNI plugin `portmap`, and writes the scripts that delete them. Pure.
package enum PortmapRules {
    /// A rule that leads to the chain of one sandbox.
    package struct Jump: Sendable {
        package let network: String
        package let sandbox: String
        let rule: String
        let target: String
    }

    private static let sandboxPrefix: String = "CNI-DN-"
    private static let sharedPrefix: String = "CNI-HOSTPORT-"

    /// The jumps of all networks in the output of `iptables -S`.
    package static func jumps(in listing: String) -> [Jump] {
        listing.split(separator: "\n").compactMap { line -> Jump? in
            let words: [Substring] = Array(
                line.split { " \"\\".contains($0) }.drop { $0 != "name:" })
            guard words.count > 3, words[2] == "id:", let target = words.last,
                target.hasPrefix(sandboxPrefix)
            else { return nil }
            return Jump(
                network: String(words[1]), sandbox: String(words[3]),
                rule: String(line.dropFirst(3)), target: String(target))
        }
    }

    /// The input for `iptables-restore` that deletes the jumps and their chains. Empty for none.
    package static func removal(of jumps: [Jump]) -> [String] {
        guard !jumps.isEmpty else { return [] }
        var lines: [String] = ["*nat"] + jumps.map { "-D \($0.rule)" }
        for chain in Set(jumps.map(\.target)).sorted() { lines += ["-F \(chain)", "-X \(chain)"] }
        return lines + ["COMMIT"]
    }

    /// The input for `nft` that deletes the chains which forward into a range, given the table
    /// `nat` as `nft --handle` lists it. The shared chains go too unless another range uses them.
    package static func removal(from listing: String, into pods: IPNetwork) -> [String] {
        var chain: Substring = ""
        var all: Set<Substring> = []
        var own: Set<Substring> = []
        var used: Set<Substring> = []
        var jumps: [(chain: Substring, target: Substring, handle: Substring)] = []
        for line in listing.split(separator: "\n") {
            let words: [Substring] = line.split(whereSeparator: \.isWhitespace)
            guard words.count > 3, let handle = words.last else { continue }
            func word(after key: Substring) -> Substring? {
                words.drop { $0 != key }.dropFirst().first
            }
            if words[0] == "chain" {
                chain = words[1]
                if chain.hasPrefix(sandboxPrefix) || chain.hasPrefix(sharedPrefix) {
                    all.insert(chain)
                }
            } else if let target = word(after: "jump") {
                jumps.append((chain, target, handle))
            } else if chain.hasPrefix(sandboxPrefix) {
                used.insert(chain)
                guard let target = word(after: "to"), let colon = target.lastIndex(of: ":"),
                    let address = IPAddress(String(target[..<colon].filter { !"[]".contains($0) })),
                    pods.contains(address)
                else { continue }
                own.insert(chain)
            }
        }
        let stale: Set<Substring> = used == own ? all : own
        let table = TableName(pods.family, "nat")
        var lines: [String] = []
        for jump in jumps where stale.contains(jump.target) && !stale.contains(jump.chain) {
            lines.append("delete rule \(table) \(jump.chain) handle \(jump.handle)")
        }
        for verb in ["flush", "delete"] {
            lines += stale.sorted().map { "\(verb) chain \(table) \($0)" }
        }
        return lines
    }
}
