/// Files that people write.
public enum UserFile {
    /// The bytes without the byte order mark that some editors put before UTF-8.
    public static func utf8(_ bytes: Bytes) -> Bytes {
        bytes.hasPrefix([0xef, 0xbb, 0xbf]) ? Bytes(bytes.dropFirst(3)) : bytes
    }

    /// Throws with the line unless the bytes are text in UTF-8.
    public static func text(_ bytes: Bytes) throws(ConfigurationError) -> String {
        func decoded(_ bytes: some Collection<UInt8>) -> String? {
            bytes.contains(0) ? nil : String(validating: bytes, as: UTF8.self)
        }
        if let text: String = decoded(utf8(bytes)) { return text }
        let lines = bytes.split(separator: 0x0a, omittingEmptySubsequences: false)
        let index: Int = lines.firstIndex { decoded($0) == nil } ?? 0
        throw ConfigurationError("line \(index + 1): \(notUTF8)")
    }

    package static let notUTF8: String = "it is not UTF-8 text; save the file as UTF-8"

    /// What to add to the message of a parser that has refused the file: the last `TypingSlip`
    /// within the lines, or nothing. It never quotes the file, which may hold a password.
    ///
    /// - Parameter forbidsTabs: whether indenting with a tab may be the cause.
    public static func remark(
        on bytes: Bytes, lines: ClosedRange<Int> = 1...Int.max, forbidsTabs: Bool = false
    ) -> String {
        let all: [Substring]
        do {
            all = try text(bytes).split(omittingEmptySubsequences: false) { $0.isNewline }
        } catch {
            return "; \(error)"
        }
        for index in all.indices.reversed() where lines.contains(index + 1) {
            if let slip = TypingSlip(line: all[index], forbidsTabs: forbidsTabs) {
                return "; line \(index + 1) has \(slip)"
            }
        }
        return ""
    }

    /// Whether the name ends in `.yaml`, `.yml` or `.json`, in any case.
    public static func isManifest(_ name: String) -> Bool {
        [".yaml", ".yml", ".json"].contains(where: name.lowercased().hasSuffix)
    }
}
