public import Basics
public import Documents
import Host
public import Objects

/// Reads the objects of a YAML or JSON file.
public enum Manifests {
    private typealias Document = (line: Int, text: Bytes)

    /// More than a request has room for, unless most of them are empty.
    private static let documentsMax: Int = 100_000

    /// Accepts several documents and `List` objects. Errors name the line in the whole file.
    public static func parse(_ bytes: Bytes) throws(APIError) -> [JSON] {
        var objects: [JSON] = []
        var expansion = YAML.Expansion()
        for (line, text) in try documents(UserFile.utf8(bytes)) {
            var duplicates: [String] = []
            let json: JSON
            do {
                json = try YAML.parse(text, duplicates: &duplicates, expansion: &expansion)
            } catch {
                throw .badRequest(located(error.message, from: line))
            }
            if let field: String = duplicates.first {
                throw .badRequest("document at line \(line): duplicate field \"\(field)\"")
            }
            if json.isNull { continue }
            let isList: Bool = json["kind"]?.stringValue?.hasSuffix("List") == true
            for item in (isList ? json["items"]?.arrayValue : nil) ?? [json] {
                guard item["apiVersion"]?.stringValue != nil, item["kind"]?.stringValue != nil,
                    item.path("metadata", "name")?.stringValue?.isEmpty == false
                else {
                    throw .badRequest(
                        "document at line \(line): apiVersion, kind and metadata.name must be "
                            + "given as strings")
                }
                objects.append(item)
            }
        }
        return objects
    }

    private static func located(_ message: String, from start: Int) -> String {
        let prefix: String = "yaml: line "
        let digits: Substring = message.dropFirst(prefix.count).prefix { $0.isNumber }
        guard message.hasPrefix(prefix), let line: Int = Int(digits) else {
            return "document at line \(start): \(message)"
        }
        return "\(prefix)\(line + start - 1)\(message[digits.endIndex...])"
    }

    private static func requireRoom(after count: Int) throws(APIError) {
        if count > documentsMax { throw .badRequest("there are over \(documentsMax) documents") }
    }

    private static func documents(_ bytes: Bytes) throws(APIError) -> [Document] {
        var result: [Document] = [(1, [])]
        let blanks: Bytes = [0x20, 0x09, 0x0d]
        let newline: UInt8 = bytes.contains(0x0a) ? 0x0a : 0x0d
        var hasDirective: Bool = false
        var start: Int = 0
        for index in 0... {
            guard start <= bytes.count else { break }
            try requireRoom(after: result.count)
            let end: Int = bytes[start...].firstIndex(of: newline) ?? bytes.count
            let line: ArraySlice<UInt8> = bytes[start..<end]
            start = end + 1
            let isMarker: Bool = blanks.contains(line.dropFirst(3).first ?? 0x20)
            if isMarker, line.starts(with: "---".utf8) {
                if !hasDirective { result.append((index + 1, [])) }
                hasDirective = false
            } else if isMarker, line.starts(with: "...".utf8) {
                result.append((index + 2, []))
                continue
            } else if line.starts(with: "%YAML".utf8) {
                result.append((index + 1, []))
                hasDirective = true
            }
            result[result.count - 1].text += line
            if end < bytes.count { result[result.count - 1].text.append(0x0a) }
        }
        var separated: [Document] = []
        for (line, text) in result {
            separated += try jsonLines(text, at: line)
            try requireRoom(after: separated.count)
        }
        return separated
    }

    /// Separates concatenated JSON objects, of which the YAML parser would read only the first.
    private static func jsonLines(_ text: Bytes, at line: Int) throws(APIError) -> [Document] {
        let brace = UInt8(ascii: "{")
        let first: UInt8? = text.first { $0 > 0x20 }
        guard first == brace, (try? JSON.parse(text)) == nil else { return [(line, text)] }
        var result: [Document] = [(line, [])]
        var (row, depth): (Int, Int) = (line, 0)
        var (isQuoted, isEscaped, isComplete): (Bool, Bool, Bool) = (false, false, false)
        for byte in text {
            if isQuoted {
                isQuoted = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
            } else if byte > 0x20 {
                let startsRow: Bool = result[result.count - 1].text.last == 0x0a
                if byte == brace, isComplete || (startsRow && depth == 0) {
                    result.append((row, []))
                    try requireRoom(after: result.count)
                }
                if byte == brace { depth += 1 }
                if byte == UInt8(ascii: "}") { depth -= 1 }
                isComplete = depth == 0 && byte == UInt8(ascii: "}")
                isQuoted = byte == UInt8(ascii: "\"")
            }
            if byte == 0x0a { row += 1 }
            result[result.count - 1].text.append(byte)
        }
        return result
    }
}
