package import Documents

/// YAML in which text of several lines stays text, as kubectl prints it.
package enum BlockYAML {
    /// The lines of one document that parses to `json` again. They have no control character but
    /// tabs.
    package static func lines(_ json: JSON) -> [String] {
        switch json {
        case .array(let elements) where !elements.isEmpty:
            return elements.flatMap { hang(lines($0), on: "- ") }
        case .object(let object) where !object.isEmpty:
            return object.members.flatMap { member -> [String] in
                // A long key takes two lines.
                var head: [String] = flow([member.key: .null])
                let key = String(head.removeLast().dropLast(" null".count))
                let value: JSON = member.value
                guard (value.objectValue?.count ?? value.elements.count) > 0 else {
                    return head + hang(lines(value), on: key + " ")
                }
                return head + hang([key] + lines(value), on: "")
            }
        case .string(let text) where fitsBlock(text):
            return [text.utf8.last == 0x0a ? "|" : "|-"] + text.lines
        default: return flow(json)
        }
    }

    private static func flow(_ json: JSON) -> [String] {
        String(decoding: YAML.bytes(json), as: UTF8.self).lines
    }

    private static func hang(_ lines: [String], on start: String) -> [String] {
        lines.prefix(1).map { start + $0 } + lines.dropFirst().map { $0.isEmpty ? "" : "  " + $0 }
    }

    /// A block loses white space at its start and empty lines at its end, and has no escapes.
    private static func fitsBlock(_ text: String) -> Bool {
        let special: [UInt32] = [0x2028, 0x2029, 0xfeff, 0xfffe, 0xffff]
        return text.utf8.contains(0x0a) && text.utf8.first ?? 0 > 0x20
            && !text.utf8.suffix(2).elementsEqual([0x0a, 0x0a])
            && text.unicodeScalars.allSatisfy {
                $0 == "\n" || $0 == "\t" || !$0.isControl && !special.contains($0.value)
            }
    }
}
