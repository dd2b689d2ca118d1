/// Files as people's editors and shells save them.
public enum UserFile {
    /// The text as UTF-8 without a byte order mark. UTF-16, which PowerShell writes, and UTF-32 are
    /// known by their marks, or by the zeros beside a first character that is ASCII. Other bytes
    /// are unchanged.
    public static func utf8(_ bytes: Bytes) -> Bytes {
        if bytes.hasPrefix([0xef, 0xbb, 0xbf]) { return Bytes(bytes.dropFirst(3)) }
        if let text: String = utf32(bytes) { return Bytes(text.utf8) }
        guard bytes.count >= 2, bytes.count.isMultiple(of: 2) else { return bytes }
        let isLittle: Bool = bytes.hasPrefix([0xff, 0xfe]) || (bytes[0] != 0 && bytes[1] == 0)
        let isBig: Bool = bytes.hasPrefix([0xfe, 0xff]) || (bytes[0] == 0 && bytes[1] != 0)
        guard isLittle || isBig else { return bytes }
        let units: [UInt16] = stride(from: 0, to: bytes.count, by: 2).map { index in
            let unit: UInt16 = UInt16(bytes[index]) << 8 | UInt16(bytes[index + 1])
            return isLittle ? unit.byteSwapped : unit
        }
        let text = String(validating: units.dropFirst(units[0] == 0xfeff ? 1 : 0), as: UTF16.self)
        return text.map { Bytes($0.utf8) } ?? bytes
    }

    private static func utf32(_ bytes: Bytes) -> String? {
        guard bytes.count >= 4, bytes.count.isMultiple(of: 4) else { return nil }
        let isBig: Bool = bytes[0] == 0 && bytes[1] == 0
        let isLittle: Bool = bytes[2] == 0 && bytes[3] == 0
        guard isBig != isLittle else { return nil }
        let units: [UInt32] = stride(from: 0, to: bytes.count, by: 4).map { index in
            let unit: UInt32 = bytes[index..<index + 4].reduce(0) { $0 << 8 | UInt32($1) }
            return isLittle ? unit.byteSwapped : unit
        }
        return String(validating: units.dropFirst(units[0] == 0xfeff ? 1 : 0), as: UTF32.self)
    }

    /// Whether the name ends in `.yaml`, `.yml` or `.json`, in any case.
    public static func isManifest(_ name: String) -> Bool {
        [".yaml", ".yml", ".json"].contains(where: name.lowercased().hasSuffix)
    }
}
