import ArgumentParser
import Documents

/// Finds the options that take one value and are given different ones. The parser silently keeps
/// the last.
enum RepeatedOptions {
    /// The other spellings of the options that take values.
    private static let aliases: [String: String] = [
        "--node-address": "node-ip", "-n": "namespace", "-o": "output", "-f": "filename",
        "-k": "kustomize", "-w": "write-out",
    ]

    /// Their long names, sorted.
    static func names(in words: [String], of command: any ParsableCommand.Type) -> [String] {
        var values: [String: Set<Substring>] = [:]
        let flags: ArraySlice<String> = words.prefix { $0 != "--" }
        for (word, next) in zip(flags, flags.dropFirst() + [""]) where word.hasPrefix("-") {
            let head: Substring = word.hasPrefix("--") ? word.prefix { $0 != "=" } : word.prefix(2)
            let value = head == word ? next[...] : word.dropFirst(head.count).trimmingPrefix("=")
            values[aliases[String(head)] ?? String(head.dropFirst(2)), default: []].insert(value)
        }
        let repeated: [String] = values.filter { $0.value.count > 1 }.keys.sorted()
        // The parser's description of a command takes some milliseconds, so it is rarely asked for.
        guard !repeated.isEmpty else { return [] }
        let single: [JSON] = HelpArgument.described(by: command)
            .filter { $0["kind"] == "option" && $0["isRepeating"] != true }
            .flatMap { $0["names"]?.elements ?? [] }
        return repeated.filter { name in single.contains { $0["name"]?.stringValue == name } }
    }
}
