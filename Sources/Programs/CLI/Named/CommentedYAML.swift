package import Basics
package import Documents

/// Rewrites a person's YAML mapping without losing its comments. Pure.
package enum CommentedYAML {
    /// The text of `new`. Keys and list items that have not changed keep their lines. Where that
    /// does not give `new`, as in a mapping with braces, the comments move to the top.
    package static func rewrite(_ file: Bytes, from old: JSON, to new: JSON) -> Bytes {
        let all: [String] = lines(UserFile.utf8(file))
        guard all.contains(where: { comment(in: $0) != nil }) else { return YAML.bytes(new) }
        let edited: Bytes = bytes(edit(all, from: old, to: new))
        if let read: JSON = try? ConfigDocument.parse(edited), read == new { return edited }
        return bytes(all.compactMap(comment)) + YAML.bytes(new)
    }

    private static func edit(_ all: [String], from old: JSON, to new: JSON) -> [String] {
        var result: [String] = []
        var missing: [String] = new.objectValue?.members.map(\.key) ?? []
        for block in blocks(all, beginningAt: { $0.first?.isLetter == true }) {
            let key = String(block[0].prefix { $0 != ":" })
            missing.removeAll { $0 == key }
            if old[key] == new[key] {
                result += block
            } else if let items: [JSON] = new[key]?.arrayValue, !items.isEmpty,
                let edited: [String] = edit(list: block, from: old[key]?.elements ?? [], to: items)
            {
                result += edited
            } else {
                result += lines(of: key, in: new) + block.compactMap(comment)
            }
        }
        return result + missing.flatMap { lines(of: $0, in: new) }
    }

    /// Nil unless each item begins a line. New items go to the end.
    private static func edit(list: [String], from old: [JSON], to new: [JSON]) -> [String]? {
        guard let first: String = list.first(where: { $0.drop { $0 == " " }.hasPrefix("-") }) else {
            return nil
        }
        let indent = String(first.prefix { $0 == " " })
        let parts: [[String]] = blocks(list) { $0.hasPrefix(indent + "-") }
        guard parts.count == old.count + 1 else { return nil }
        let kept: [String] = zip(old, parts.dropFirst()).flatMap { item, part in
            new.contains(item) ? part : part.compactMap(comment)
        }
        let added: [JSON] = new.filter { !old.contains($0) }
        return parts[0] + kept + added.flatMap { lines(YAML.bytes([$0])) }.map { indent + $0 }
    }

    private static func blocks(_ all: [String], beginningAt begins: (String) -> Bool) -> [[String]]
    {
        var found: [[String]] = []
        for line in all {
            if found.isEmpty || begins(line) { found.append([]) }
            found[found.count - 1].append(line)
        }
        return found
    }

    /// It may also be the end of a quoted text, which does no harm as a comment.
    private static func comment(in line: String) -> String? {
        (" " + line).firstRange(of: /\s#.*/).map { String((" " + line)[$0].dropFirst()) }
    }

    private static func lines(of key: String, in mapping: JSON) -> [String] {
        var single: JSON = [:]
        single[key] = mapping[key]
        return mapping[key] == nil ? [] : lines(YAML.bytes(single))
    }

    private static func lines(_ text: Bytes) -> [String] {
        let all: [Substring] = String(decoding: text, as: UTF8.self)
            .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return all.dropLast(all.last == "" ? 1 : 0).map(String.init)
    }

    private static func bytes(_ lines: [String]) -> Bytes { lines.flatMap { $0.utf8 + [0x0a] } }
}
