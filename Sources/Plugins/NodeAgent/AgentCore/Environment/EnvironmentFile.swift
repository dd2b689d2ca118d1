import Basics

/// The files of `fileKeyRef`: lines of `NAME='VALUE'`, blank lines and `#` comments. A value is
/// literal, and may span lines.
public enum EnvironmentFile {
    public static let bytesMax: Int = 1 << 20

    /// The key's first value, or nil.
    public static func value(of key: String, in text: String) throws(RuntimeError) -> String? {
        let quote = UInt8(ascii: "'")
        var rest: ArraySlice<UInt8> = Array(text.utf8).drop { $0 <= 0x20 }
        while let first = rest.first {
            if first != UInt8(ascii: "#") {
                let name: ArraySlice<UInt8> = rest.prefix { $0 > 0x20 && $0 != UInt8(ascii: "=") }
                rest = rest.dropFirst(name.count)
                let isQuoted: Bool = rest.starts(with: "='".utf8)
                let isEmpty: Bool = rest.prefix { $0 > 0x20 }.count == 1
                let end: Int? = isQuoted ? rest.dropFirst(2).firstIndex(of: quote) : nil
                guard end != nil || isEmpty else {
                    throw RuntimeError("CreateContainerConfigError", "a line is not NAME='VALUE'")
                }
                let value: ArraySlice<UInt8> = rest[..<(end ?? rest.startIndex)].dropFirst(2)
                if name.elementsEqual(key.utf8) { return String(decoding: value, as: UTF8.self) }
                rest = rest[value.endIndex...]
            }
            rest = rest.drop { $0 != 0x0a }.drop { $0 <= 0x20 }
        }
        return nil
    }
}
