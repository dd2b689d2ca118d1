public import Basics

/// The reader of every configuration file: one YAML or JSON document, in UTF-8, UTF-16 or UTF-32.
public enum ConfigDocument {
    /// Null for a file without content.
    ///
    /// Nothing in the file is dropped: a repeated key, a second document and a value in an unknown
    /// encoding are errors that name their line. Comments may be in any 8-bit encoding.
    public static func parse(_ bytes: Bytes) throws(JSONError) -> JSON {
        let (json, dropped): (JSON, String?) = try parseLeniently(bytes)
        if let dropped { throw JSONError(dropped, at: 0) }
        return json
    }

    /// As kubectl reads its own file: the first document, and the last value of a repeated key.
    /// `dropped` describes the first thing that was left out.
    public static func parseLeniently(
        _ bytes: Bytes
    ) throws(JSONError) -> (json: JSON, dropped: String?) {
        let given: Bytes = UserFile.utf8(bytes)
        let text = Bytes(String(decoding: given, as: UTF8.self).utf8)
        var duplicates: [String] = []
        let json: JSON = try YAML.parse(text, duplicates: &duplicates)
        if text != given, json.description.unicodeScalars.contains("\u{fffd}") {
            let index: Int? = lines(of: given).firstIndex {
                hasContent($0) && String(validating: $0, as: UTF8.self) == nil
            }
            throw JSONError("line \((index ?? 0) + 1): it is not UTF-8 text", at: 0)
        }
        if let path: String = duplicates.first {
            // Some JSON is not YAML 1.1, and then only the path is known.
            let located: String? = (try? YAML.repeatedKeys(in: text))?.first
            return (json, (located.map { $0 + ": " } ?? "") + "duplicate field \(path)")
        }
        return (
            json,
            secondDocument(in: text).map { "line \($0): there is more than one YAML document" }
        )
    }

    /// The first line with content outside the first document.
    private static func secondDocument(in text: Bytes) -> Int? {
        var (hasBegun, hasEnded): (Bool, Bool) = (false, false)
        for (index, line) in lines(of: text).enumerated() {
            let word: ArraySlice<UInt8> = line.prefix { $0 > 0x20 }
            let isMarker: Bool = word.elementsEqual("---".utf8) || word.elementsEqual("...".utf8)
            if isMarker { (hasBegun, hasEnded) = (true, hasBegun) }
            guard line.first != UInt8(ascii: "%"), hasContent(line.dropFirst(isMarker ? 3 : 0))
            else { continue }
            if hasEnded { return index + 1 }
            hasBegun = true
        }
        return nil
    }

    private static func lines(of text: Bytes) -> [ArraySlice<UInt8>] {
        text.split(separator: text.contains(0x0a) ? 0x0a : 0x0d, omittingEmptySubsequences: false)
    }

    private static func hasContent(_ line: ArraySlice<UInt8>) -> Bool {
        line.first { $0 > 0x20 }.map { $0 != UInt8(ascii: "#") } ?? false
    }
}
