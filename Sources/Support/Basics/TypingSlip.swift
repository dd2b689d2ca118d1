/// Something that web pages, chats and word processors put into copied text. It looks right or
/// cannot be seen at all, so a message about the file has to name it.
package struct TypingSlip: Sendable, CustomStringConvertible {
    package enum Kind: Sendable { case blank, quote, dash, markup }

    package let kind: Kind
    /// A noun with its article.
    package let description: String

    package init?(_ scalar: Unicode.Scalar) {
        let name: String
        switch scalar.value {
        case 0xa0, 0x2007, 0x202f: (kind, name) = (.blank, "a no-break space")
        case 0x200b, 0x2060: (kind, name) = (.blank, "a zero-width space")
        case 0xfeff: (kind, name) = (.blank, "a stray byte order mark")
        case 0x2000...0x200a, 0x205f, 0x3000: (kind, name) = (.blank, "a typographic space")
        case 0xad, 0x200c...0x200f: (kind, name) = (.blank, "an invisible character")
        case 0x2018...0x201f: (kind, name) = (.quote, "a curly quote")
        case 0x2010...0x2015, 0x2212: (kind, name) = (.dash, "a typographic dash")
        default: return nil
        }
        let digits = String(scalar.value, radix: 16, uppercase: true)
        description = "\(name) (U+\(digits.count == 2 ? "00" : "")\(digits))"
    }

    /// The first one in a line, before any comment.
    package init?(line: Substring, forbidsTabs: Bool) {
        let indentation: Substring = line.prefix { " \t-".contains($0) }
        let rest: Substring = line[indentation.endIndex...]
        if rest.hasPrefix("```") || rest.hasPrefix("~~~") {
            self.init(markup: "a Markdown code fence")
        } else if rest.hasPrefix("// ") {
            self.init(markup: "a comment that begins with //")
        } else if forbidsTabs, indentation.contains("\t") {
            self.init(markup: "a tab in its indentation")
        } else {
            let content = rest.unicodeScalars.prefix { $0 != "#" }
            guard let scalar = content.first(where: { TypingSlip($0) != nil }) else { return nil }
            self.init(scalar)
        }
    }

    private init(markup: String) {
        kind = .markup
        description = markup
    }
}
