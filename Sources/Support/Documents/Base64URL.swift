package import Basics

/// Base64 with the alphabet for URLs (RFC 4648, 5).
package enum Base64URL {
    /// Without padding.
    package static func encode(_ bytes: some Collection<UInt8>) -> String {
        let text: Bytes = Base64.encode(bytes).utf8.prefix { $0 != 0x3d }
            .map { $0 == 0x2b ? 0x2d : $0 == 0x2f ? 0x5f : $0 }
        return String(decoding: text, as: UTF8.self)
    }

    /// Also accepts padding and the standard alphabet.
    package static func decode(_ text: some StringProtocol) -> Bytes? {
        var standard: Bytes = text.utf8.map { $0 == 0x2d ? 0x2b : $0 == 0x5f ? 0x2f : $0 }
        while standard.count % 4 != 0 { standard.append(0x3d) }
        return try? Base64.decode(String(decoding: standard, as: UTF8.self)).get()
    }
}
