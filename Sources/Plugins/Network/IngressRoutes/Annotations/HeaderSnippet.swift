import Basics

import struct HTTP.HTTPHeaders

/// A snippet of nginx's configuration that consists of `proxy_set_header` directives. Pure.
struct HeaderSnippet: Sendable {
    private static let headersMax: Int = 64

    /// Each value is a list of words, because a template has no spaces.
    private var fields: [(name: String, words: [RequestTemplate])] = []

    /// Nil if the text has another directive, an unknown variable, or a header that frames or
    /// routes a request.
    init?(_ text: String) {
        guard let directives = Self.directives(in: text), directives.count <= Self.headersMax else {
            return nil
        }
        for parts in directives {
            guard parts.count == 3, parts[0] == "proxy_set_header" else { return nil }
            let given: String = parts[1].lowercased()
            // The client's values of these are never passed on.
            if parts[2].isEmpty, HeaderChanges.reserved.contains(given) { continue }
            let texts: [Substring] = parts[2].split(separator: " ")
            let words: [RequestTemplate] = texts.compactMap { RequestTemplate(String($0)) }
            guard let name = try? HeaderChanges.checked(given, mayBeHost: false),
                name != AuthenticationSubject.header, words.count == texts.count,
                parts[2].utf8.allSatisfy({ (0x20..<0x7f).contains($0) })
            else { return nil }
            fields.append((name, words))
        }
    }

    /// Replaces the request's headers of these names. An empty value removes one, as in nginx.
    func apply(to request: inout RequestHead, _ values: RequestTemplate.Values) throws(Refusal) {
        var headers = HTTPHeaders()
        var room: Int = RequestTemplate.bytesMax
        for (name, words) in fields {
            var filled: [String] = []
            for word in words {
                let text: String = try word.filled(with: values)
                room -= text.utf8.count
                guard room >= 0 else { throw Refusal(414, "the path is too long") }
                if !text.isEmpty { filled.append(text) }
            }
            if !filled.isEmpty { headers.add(name, filled.joined(separator: " ")) }
        }
        request.replace(fields.map(\.name), with: headers)
    }

    /// The words of each directive, without quotes and comments. Nil if a directive or a quote is
    /// not ended, or if a word has an escape.
    private static func directives(in text: String) -> [[String]]? {
        var (all, words): ([[String]], [String]) = ([], [])
        var rest: Substring = text.drop(while: \.isWhitespace)
        while let first = rest.first {
            if first == "#" {
                rest = rest.drop { !$0.isNewline }
            } else if first == ";" {
                all.append(words)
                (words, rest) = ([], rest.dropFirst())
            } else if first == "\"" || first == "'" {
                guard let end = rest.dropFirst().firstIndex(of: first) else { return nil }
                words.append(String(rest[..<end].dropFirst()))
                rest = rest[end...].dropFirst()
            } else {
                let word: Substring = rest.prefix { !$0.isWhitespace && $0 != ";" }
                words.append(String(word))
                rest = rest[word.endIndex...]
            }
            rest = rest.drop(while: \.isWhitespace)
        }
        return words.isEmpty && !all.joined().contains { $0.contains("\\") } ? all : nil
    }
}
