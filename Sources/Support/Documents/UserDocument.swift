public import Basics

/// A YAML or JSON document of a file that a person wrote. Manifests and configuration files are all
/// read here, so that each error names its line and any typing slip that may be its cause.
///
/// A file is in UTF-8, or in UTF-16 with a byte order mark. libyaml finds its documents.
public struct UserDocument: Sendable {
    /// More than a request has room for, unless most of them are empty.
    static let countMax: Int = 100_000

    /// Where its content begins.
    public let line: Int
    /// Null for a document without content.
    public let json: JSON
    /// Describes the first key that a mapping has twice. The last value counts.
    public let repeatedKey: String?
    /// Describes the first value that looks like a typing slip, but that could be meant in prose.
    public let doubt: String?
    /// Describes the first slip inside a word, such as a name.
    var hint: String?

    /// The documents of a YAML stream, or JSON objects that follow each other.
    public static func all(in file: Bytes) throws(JSONError) -> [UserDocument] {
        let bytes: Bytes = utf16Text(file).map { Bytes($0.utf8) } ?? file
        // Some JSON, such as a surrogate pair, is not YAML 1.1.
        guard let objects: [UserDocument] = try jsonObjects(in: bytes) else {
            return try YAML.documents(in: bytes)
        }
        // Only the YAML parser knows the line of a repeated key.
        guard objects.contains(where: { $0.repeatedKey != nil }) else { return objects }
        return (try? YAML.documents(in: bytes)) ?? objects
    }

    /// What to add to the message of whoever has refused the file's content: its first `doubt`,
    /// a slip inside a word, or nothing.
    public static func remark(on bytes: Bytes) -> String {
        let documents: [UserDocument] = (try? all(in: bytes)) ?? []
        let doubts: [String] = documents.compactMap(\.doubt) + documents.compactMap(\.hint)
        return doubts.first.map { "; " + $0 } ?? ""
    }

    static func requireRoom(after count: Int) throws(JSONError) {
        if count >= countMax { throw JSONError("there are over \(countMax) documents", at: 0) }
    }

    /// Nil unless the file is valid UTF-16 with a byte order mark.
    private static func utf16Text(_ file: Bytes) -> String? {
        let isLittleEndian: Bool = file.hasPrefix([0xff, 0xfe])
        guard isLittleEndian || file.hasPrefix([0xfe, 0xff]), file.count.isMultiple(of: 2) else {
            return nil
        }
        let units: [UInt16] = stride(from: 2, to: file.count, by: 2).map {
            let unit: UInt16 = UInt16(file[$0]) << 8 | UInt16(file[$0 + 1])
            return isLittleEndian ? unit.byteSwapped : unit
        }
        return String(validating: units, as: UTF16.self)
    }

    /// Nil if the file is to be read as YAML.
    private static func jsonObjects(in file: Bytes) throws(JSONError) -> [UserDocument]? {
        let bytes: Bytes = UserFile.utf8(file)
        guard bytes.first(where: { $0 > 0x20 }) == UInt8(ascii: "{"),
            String(validating: bytes, as: UTF8.self) != nil
        else { return nil }
        var (line, counted): (Int, Int) = (1, 0)
        func advance(to offset: Int) -> Int {
            let end: Int = max(counted, min(offset, bytes.count))
            line += bytes[counted..<end].count { $0 == 0x0a }
            counted = end
            return line
        }
        var parser = JSONParser(bytes)
        var found: [UserDocument] = []
        while let offset: Int = parser.startOfNext() {
            guard bytes[offset] == UInt8(ascii: "{") else { return nil }
            try requireRoom(after: found.count)
            let start: Int = advance(to: offset)
            do {
                let json: JSON = try parser.parseNext()
                let repeated: String? = parser.duplicates.first.map {
                    "line \(start): duplicate field \($0)"
                }
                found.append(
                    UserDocument(line: start, json: json, repeatedKey: repeated, doubt: nil))
            } catch {
                // YAML has a mapping in braces too, but never two in a row.
                if found.isEmpty { return nil }
                let place: Int = advance(to: error.offset)
                let remark: String = UserFile.remark(on: bytes, lines: place...place)
                throw JSONError("line \(place): it is not JSON\(remark)", at: error.offset)
            }
        }
        return found
    }
}
