import ArgumentParser
import Documents
import Supervisor

/// `--output`: how a command prints its result, as text or as a document for scripts.
struct OutputFlag: ParsableArguments {
    enum Format: String, ExpressibleByArgument, CaseIterable { case text, json, yaml }

    @Option(name: [.customShort("o", allowingJoined: true), .long], help: "Output format.")
    var output: Format = .text

    var isText: Bool { output == .text }

    func print(_ result: JSON, text: () -> [String]) {
        switch output {
        case .json: say(result.description)
        case .yaml: say(String(decoding: YAML.bytes(result).dropLast(), as: UTF8.self))
        case .text:
            let lines: [String] = text()
            if !lines.isEmpty { say(lines.joined(separator: "\n")) }
        }
    }

    /// Prints `rows`, of which the first is the heading, or else the `items`. The `warnings` say
    /// why the list may be incomplete. Only a document includes them.
    func print(rows: [[String]], items: [JSON], warnings: [String]) {
        print(["items": .array(items), "warnings": .array(warnings.map(JSON.string))]) {
            [table(rows.map { $0.map(ChangeText.printable) })]
        }
    }
}

extension JSON {
    /// A value that is not known becomes null.
    static func known(_ text: String?) -> JSON { text.map(JSON.string) ?? .null }

    static func known(_ number: (some BinaryInteger)?) -> JSON {
        number.map { .integer(Int64(clamping: $0)) } ?? .null
    }
}
