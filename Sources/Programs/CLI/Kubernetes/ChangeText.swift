import ArgumentParser
import Basics
import Documents
import Glibc

/// How the history commands print their results.
struct ChangeOutputOptions: ParsableArguments {
    @OptionGroup var format: OutputFlag

    @Flag(help: "Show the values of Secrets.")
    var showSecrets: Bool = false

    func print(_ result: JSON, text: () -> [String]) { format.print(result, text: text) }
}

/// Changes from the history API as lines for a terminal.
enum ChangeText {
    /// Other users' text must not control the terminal.
    static func printable(_ text: String) -> String {
        // The control characters beyond ASCII begin with the byte 0xc2.
        guard text.utf8.contains(where: { $0 < 0x20 || $0 == 0x7f || $0 == 0xc2 }) else {
            return text
        }
        var out: String = ""
        for scalar in text.unicodeScalars {
            let isControl: Bool = scalar.properties.generalCategory == .control && scalar != "\t"
            out += isControl ? "\\x" + [UInt8(clamping: scalar.value)].hex : String(scalar)
        }
        return out
    }

    static func text(_ json: JSON?) -> String {
        printable(json?.stringValue ?? json?.description ?? "-")
    }

    static func time(_ json: JSON) -> String {
        json["time"]?.stringValue.flatMap { WallTime(rfc3339: $0) }?.rfc3339 ?? "-"
    }

    /// Such as `deployment.apps/web`.
    static func name(_ change: JSON) -> String {
        let group: Substring = text(change["resource"]).drop { $0 != "." }
        return "\(text(change["kind"]).lowercased())\(group)/\(text(change["name"]))"
    }

    static func heading(_ change: JSON, _ action: String) -> String {
        let namespace: String = text(change["namespace"])
        return "\(name(change)) \(action)" + (namespace.isEmpty ? "" : " (namespace \(namespace))")
    }

    static func notes(_ result: JSON) -> [String] {
        (result["notes"]?.elements ?? []).map { "note: " + text($0) }
    }

    /// The paragraph with which the preview of an undo or a restore begins.
    static func consequences(_ result: JSON) -> [String] {
        var all: [String] = (result["consequences"]?.elements ?? []).map { text($0) }
        let pods: [String] = (result["restarts"]?.elements ?? []).map { "pod/" + text($0["name"]) }
        if !pods.isEmpty {
            let rest: String = pods.count > 5 ? " and \(pods.count - 5) more" : ""
            all.append(pods.prefix(5).joined(separator: ", ") + rest + " will need a restart")
        }
        return all.isEmpty ? [] : ["consequences:"] + all.map { "  " + $0 } + [""]
    }

    /// What an undo or a restore writes, and its notes.
    static func writes(_ result: JSON, tense: String) -> [String] {
        let changes: [JSON] = result["items"]?.elements ?? []
        var out: [String] = []
        let words: [String: String] = [
            "created": "restored", "deleted": "removed", "replaced": "replaced",
        ]
        for change in changes {
            let word: String? = words[text(change["operation"])]
            out.append(heading(change, tense + (word ?? "reverted")))
            if changes.count == 1 || word == nil || word == "replaced" {
                out += diff(change)
            }
        }
        return out + notes(result)
    }

    static func diff(_ change: JSON) -> [String] {
        var out: [String] = []
        for field in change["fields"]?.elements ?? [] {
            let path: String = text(field["path"])
            let isEncoded: Bool = change["resource"] == "secrets" && path.hasPrefix("data.")
            let before: [String] = lines(field["before"], isEncoded: isEncoded)
            let after: [String] = lines(field["after"], isEncoded: isEncoded)
            if before.count <= 1, after.count <= 1 {
                out += before.map { marked("-", "\(path): \($0)") }
                out += after.map { marked("+", "\(path): \($0)") }
            } else {
                out += ["    \(path):"] + lineDiff(before, after)
            }
        }
        return out
    }

    private static func lines(_ value: JSON?, isEncoded: Bool) -> [String] {
        guard let value else { return [] }
        var bytes = Bytes((value.stringValue ?? "").utf8)
        if bytes.isEmpty {
            bytes = Bytes(YAML.bytes(value).dropLast())
        } else if isEncoded, case .success(let plain) = Base64.decode(value.stringValue ?? ""),
            String(validating: plain, as: UTF8.self) != nil
        {
            bytes = plain
        }
        return bytes.split(separator: 0x0a, omittingEmptySubsequences: false).map {
            printable(String(decoding: $0, as: UTF8.self))
        }
    }

    private static func lineDiff(_ before: [String], _ after: [String]) -> [String] {
        let edits = LineEdits(from: before, to: after)
        var out: [String] = []
        var (old, new): (Int, Int) = (0, 0)
        while old < before.count || new < after.count {
            if edits.removes(old) {
                out.append(marked("-", "  " + before[old]))
                old += 1
            } else if edits.adds(new) {
                out.append(marked("+", "  " + after[new]))
                new += 1
            } else {
                let isNear: Bool = (-3...3).contains { (distance: Int) in
                    edits.removes(old + distance) || edits.adds(new + distance)
                }
                let line: String = "      " + (isNear ? after[new] : "...")
                if isNear || out.last != line { out.append(line) }
                (old, new) = (old + 1, new + 1)
            }
        }
        return out
    }

    private static let isColoured: Bool =
        isatty(STDOUT_FILENO) == 1 && Kubeconfig.variable("NO_COLOR") == nil

    private static func marked(_ sign: String, _ text: String) -> String {
        let line: String = "  \(sign) \(text)"
        return isColoured ? "\u{1b}[\(sign == "+" ? 32 : 31)m\(line)\u{1b}[0m" : line
    }
}
