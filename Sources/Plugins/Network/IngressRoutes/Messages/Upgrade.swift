package import struct NIOCore.ByteBuffer

/// The values of `Upgrade` fields.
package enum Upgrade {
    /// These carry further HTTP requests, which would bypass the routes.
    private static let barred: Set<Substring> = ["h2c", "h2", "http", "tls"]

    /// The protocols of a request that are passed on; nil if there are none.
    static func offer(_ value: ByteWindow) -> String? {
        let kept: [String] = protocols(value.string).filter { !barred.contains(name(of: $0)) }
        return kept.isEmpty ? nil : kept.joined(separator: ", ")
    }

    /// Whether a backend has switched only to protocols that it was offered.
    package static func isAnswer(_ answer: String, to offer: String) -> Bool {
        let offered: Set<Substring> = Set(protocols(offer).map(name))
        let chosen: [Substring] = protocols(answer).map(name)
        return !chosen.isEmpty && chosen.allSatisfy(offered.contains)
    }

    /// The lines that offer these protocols, or switch to them.
    package static func fields(_ protocols: String) -> ByteBuffer {
        ByteBuffer(string: "Connection: Upgrade\r\nUpgrade: \(protocols)\r\n")
    }

    private static func protocols(_ value: String) -> [String] {
        value.utf8.split { $0 == UInt8(ascii: ",") || $0.isBlank }.map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// In lower case and without its version.
    private static func name(of text: String) -> Substring {
        text.lowercased().prefix { $0 != "/" }
    }
}
