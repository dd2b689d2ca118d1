import Basics
import RE2

/// A rule of CoreDNS's `rewrite name`. The answer always carries the name that was asked for.
struct NameRewrite: Sendable {
    private enum Match: Sendable {
        case exact(String), prefix(String), suffix(String), substring(String)
        case regex(RegularExpression)
    }

    private let match: Match
    private let replacement: String
    /// Whether later rules see the result.
    private let continues: Bool
    /// Those of its server block, each with a dot at both ends.
    private let zones: [String]

    /// - Parameter words: those after `rewrite`. Nil unless they are a valid rule about names.
    init?(_ words: [String], zones: [String]) {
        var rest: ArraySlice<String> = words[...]
        continues = rest.first == "continue"
        if continues || rest.first == "stop" { rest.removeFirst() }
        guard rest.popFirst() == "name" else { return nil }
        let kinds: [String] = ["exact", "prefix", "suffix", "substring", "regex"]
        let kind: String = rest.first.map(kinds.contains) == true ? rest.removeFirst() : "exact"
        guard let from: String = rest.popFirst(), let to: String = rest.popFirst(),
            rest.isEmpty || rest.first == "answer"
        else { return nil }
        let (old, new): (String, String) = (from.lowercased(), to.lowercased())
        switch kind {
        case "prefix": (match, replacement) = (.prefix(old), new)
        case "substring": (match, replacement) = (.substring(old), new)
        case "suffix": (match, replacement) = (.suffix(Self.rooted(old)), Self.rooted(new))
        case "regex":
            guard let pattern = try? RegularExpression(from, memoryBytes: 256 << 10) else {
                return nil
            }
            (match, replacement) = (.regex(pattern), new)
        default:
            guard DNSName(old) != nil, DNSName(new) != nil else { return nil }
            (match, replacement) = (.exact(Self.rooted(old)), new)
        }
        self.zones = zones.map { $0 == "." ? $0 : "." + Self.rooted($0.lowercased()) }
    }

    /// The name to look up in place of this one; nil if no rule gives a valid name.
    static func apply(_ rules: [NameRewrite], to name: DNSName) -> DNSName? {
        guard !rules.isEmpty else { return nil }
        let asked: String = name.lowercased.description
        var result: DNSName?
        for rule in rules where rule.zones.contains(where: ("." + asked).hasSuffix) {
            guard let next = rule.rewriting(result?.description ?? asked).flatMap({ DNSName($0) })
            else { continue }
            result = next
            if !rule.continues { break }
        }
        return result
    }

    private func rewriting(_ name: String) -> String? {
        switch match {
        case .exact(let text): return name == text ? replacement : nil
        case .prefix(let text):
            return name.hasPrefix(text) ? replacement + name.dropFirst(text.count) : nil
        case .suffix(let text):
            return name.hasSuffix(text) ? name.dropLast(text.count) + replacement : nil
        case .substring(let text):
            return name.contains(text) ? name.replacing(text, with: replacement) : nil
        case .regex(let pattern):
            guard let groups = pattern.firstMatch(in: name, groupsMax: 9) else { return nil }
            let bytes = Bytes(name.utf8)
            return groups.enumerated().reduce(replacement) { text, group in
                let part: String? = group.element.map { String(decoding: bytes[$0], as: UTF8.self) }
                // What is longer is no name, and must not grow further.
                return String(text.replacing("{\(group.offset)}", with: part ?? "").prefix(512))
            }
        }
    }

    private static func rooted(_ name: String) -> String { name.hasSuffix(".") ? name : name + "." }
}
