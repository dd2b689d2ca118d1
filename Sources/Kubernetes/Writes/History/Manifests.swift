public import Basics
public import Documents
public import Objects

/// Reads the objects of a YAML or JSON file.
public enum Manifests {
    /// Accepts several documents and `List` objects. Errors name the line in the whole file.
    public static func parse(_ bytes: Bytes) throws(APIError) -> [JSON] {
        var objects: [JSON] = []
        for (line, text) in documents(utf8(bytes)) {
            var duplicates: [String] = []
            let json: JSON
            do {
                json = try YAML.parse(text, duplicates: &duplicates)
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

    private static func documents(_ bytes: Bytes) -> [(line: Int, text: Bytes)] {
        var result: [(line: Int, text: Bytes)] = [(1, [])]
        let blanks: Bytes = [0x20, 0x09, 0x0d]
        let newline: UInt8 = bytes.contains(0x0a) ? 0x0a : 0x0d
        let lines = bytes.split(separator: newline, omittingEmptySubsequences: false)
        var hasDirective: Bool = false
        for (index, line) in lines.enumerated() {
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
            if index + 1 < lines.count { result[result.count - 1].text.append(0x0a) }
        }
        return result.flatMap { jsonLines($0.text, at: $0.line) }
    }

    /// Separates concatenated JSON objects, of which the YAML parser would read only the first.
    private static func jsonLines(_ text: Bytes, at line: Int) -> [(line: Int, text: Bytes)] {
        let brace = UInt8(ascii: "{")
        let first: UInt8? = text.first { $0 > 0x20 }
        guard first == brace, (try? JSON.parse(text)) == nil else { return [(line, text)] }
        var result: [(line: Int, text: Bytes)] = [(line, [])]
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

    /// PowerShell writes UTF-16.
    private static func utf8(_ bytes: Bytes) -> Bytes {
        if bytes.hasPrefix([0xef, 0xbb, 0xbf]) { return Bytes(bytes.dropFirst(3)) }
        let isLittle: Bool = bytes.hasPrefix([0xff, 0xfe])
        guard isLittle || bytes.hasPrefix([0xfe, 0xff]) else { return bytes }
        var units: [UInt16] = []
        for index in stride(from: 2, to: bytes.count - 1, by: 2) {
            let unit = UInt16(bytes[index]) << 8 | UInt16(bytes[index + 1])
            units.append(isLittle ? unit.byteSwapped : unit)
        }
        return Bytes(String(decoding: units, as: UTF16.self).utf8)
    }
}
