public import Basics

extension YAML {
    /// A value as a YAML document in block style.
    public static func bytes(_ json: JSON) -> Bytes {
        var out: String = ""
        write(json, indent: "", keepsLines: false, to: &out)
        return Bytes(out.utf8)
    }

    /// The lines of a document that parses to `json` again, in which text of several lines stays
    /// text, as kubectl prints it. They have no control character but tabs.
    public static func lines(_ json: JSON) -> [String] {
        var out: String = ""
        write(json, indent: "", keepsLines: true, to: &out)
        return split(out)
    }

    /// The caller has already indented the first line.
    private static func write(_ json: JSON, indent: String, keepsLines: Bool, to out: inout String)
    {
        let inner: String = indent + "  "
        switch json {
        case .array(let elements) where !elements.isEmpty:
            for (index, element) in elements.enumerated() {
                out += index == 0 ? "- " : "\(indent)- "
                write(element, indent: inner, keepsLines: keepsLines, to: &out)
            }
        case .object(let object) where !object.isEmpty:
            for (index, member) in object.enumerated() {
                if index > 0 { out += indent }
                let key: String = scalar(member.key)
                // YAML limits the length of a key that has no `?` in front.
                out += key.utf8.count < 1000 ? "\(key):" : "? \(key)\n\(indent):"
                let count: Int = member.value.objectValue?.count ?? member.value.elements.count
                out += count > 0 ? "\n\(inner)" : " "
                write(member.value, indent: inner, keepsLines: keepsLines, to: &out)
            }
        case .string(let text) where keepsLines && fitsBlock(text):
            out += text.utf8.last == 0x0a ? "|\n" : "|-\n"
            for line in split(text) { out += line.isEmpty ? "\n" : indent + line + "\n" }
        case .string(let text): out += scalar(text) + "\n"
        default: out += json.description + "\n"
        }
    }

    private static func split(_ text: String) -> [String] {
        text.utf8.dropLast(text.utf8.last == 0x0a ? 1 : 0)
            .split(separator: 0x0a, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
    }

    /// A block loses white space at its start and empty lines at its end, and has no escapes.
    private static func fitsBlock(_ text: String) -> Bool {
        text.utf8.contains(0x0a) && text.utf8.first ?? 0 > 0x20
            && !text.utf8.suffix(2).elementsEqual([0x0a, 0x0a])
            && text.unicodeScalars.allSatisfy { $0 == "\n" || $0 == "\t" || !needsEscape($0) }
    }

    private static func needsEscape(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0..<0x20, 0x7f...0x9f, 0x2028, 0x2029, 0xfeff, 0xfffe, 0xffff: true
        default: false
        }
    }

    private static func isLetter(_ byte: UInt8) -> Bool { (0x61...0x7a).contains(byte | 0x20) }

    private static func scalar(_ text: String) -> String {
        // The range from `-` to `9` has the digits, `.` and `/`.
        let isWord: Bool = text.utf8.allSatisfy {
            isLetter($0) || (0x2d...0x39).contains($0) || $0 == UInt8(ascii: "_")
        }
        if isWord, text.utf8.first.map(isLetter) == true,
            (try? YAMLScalar(text: text, tag: nil, isPlain: true).value()) == .string(text)
        {
            return text
        }
        var out: Bytes = [0x22]
        out.reserveCapacity(text.utf8.count + 2)
        for scalar in text.unicodeScalars {
            switch scalar.value {
            case 0x22, 0x5c: out += [0x5c, UInt8(scalar.value)]
            case 0x0a: out += "\\n".utf8
            case 0x20..<0x7f: out.append(UInt8(scalar.value))
            case _ where needsEscape(scalar):
                out += "\\u\(String(scalar.value + 0x10000, radix: 16).dropFirst())".utf8
            default: out += scalar.utf8
            }
        }
        out.append(0x22)
        return String(decoding: out, as: UTF8.self)
    }
}
