import RE2

/// A message or scalar in protobuf's text format.
struct TextProto: Sendable {
    var bytes: [UInt8] = []
    var fields: [(name: String, value: TextProto)] = []

    var text: String { String(decoding: bytes, as: UTF8.self) }

    func all(_ name: String) -> [TextProto] { fields.filter { $0.name == name }.map { $0.value } }
    subscript(name: String) -> TextProto? { all(name).first }

    static func parse(_ source: String) throws -> TextProto {
        let pattern = try RegularExpression(
            ##"#.*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[{}]|[^\s{}:,]+"##)
        let bytes = Array(source.utf8)
        var tokens: ArraySlice<[UInt8]> = []
        var start = 0
        while let range = pattern.firstMatch(in: source, from: start)?[0] {
            if bytes[range.lowerBound] != UInt8(ascii: "#") { tokens.append(Array(bytes[range])) }
            start = range.upperBound
        }
        return message(&tokens)
    }

    private static func message(_ tokens: inout ArraySlice<[UInt8]>) -> TextProto {
        var result = TextProto()
        while let name = tokens.popFirst(), name != [UInt8(ascii: "}")] {
            var value = TextProto()
            let strings = tokens.prefix { "\"'".utf8.contains($0[0]) }
            if strings.isEmpty {
                value.bytes = tokens.removeFirst()
                if value.text == "{" { value = message(&tokens) }
            } else {
                value.bytes = strings.flatMap { unescape($0.dropFirst().dropLast()) }
                tokens.removeFirst(strings.count)
            }
            result.fields.append((String(decoding: name, as: UTF8.self), value))
        }
        return result
    }

    private static func unescape(_ literal: ArraySlice<UInt8>) -> [UInt8] {
        var rest = literal
        var bytes: [UInt8] = []
        func number(skip: Int, digits: Int, radix: Int) -> UInt32 {
            let text = String(decoding: rest.dropFirst(skip).prefix(digits), as: UTF8.self)
            rest = rest.dropFirst(skip + digits)
            return UInt32(text, radix: radix) ?? 0
        }
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "\\"), let letter = rest.first else {
                bytes.append(byte)
                continue
            }
            switch Unicode.Scalar(letter) {
            case "0"..."3": bytes.append(UInt8(number(skip: 0, digits: 3, radix: 8)))
            case "x", "X": bytes.append(UInt8(number(skip: 1, digits: 2, radix: 16)))
            case "u", "U":
                let code = number(skip: 1, digits: letter == UInt8(ascii: "u") ? 4 : 8, radix: 16)
                bytes += (Unicode.Scalar(code) ?? "?").utf8
            default:
                let control = Array("abtnvfr".utf8).firstIndex(of: rest.removeFirst())
                bytes.append(control.map { UInt8($0 + 7) } ?? letter)
            }
        }
        return bytes
    }
}
