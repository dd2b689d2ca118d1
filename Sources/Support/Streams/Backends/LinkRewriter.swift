public import Basics

/// Prefixes the absolute links of a proxied page, so that they lead through the proxy again.
public struct LinkRewriter: Sendable {
    private static let attributes: Set<String> = [
        "action", "background", "cite", "data", "formaction", "href", "manifest", "poster", "src",
    ]
    /// A longer tag is passed on unchanged.
    private static let tagBytesMax: Int = 64 * 1024

    private let prefix: String
    private let host: String
    /// The incomplete tag that is held back.
    private var tag: Bytes = []
    private var quote: UInt8?
    /// Inside a script or comment: the text that ends it, and as many of the latest bytes.
    private var terminator: Bytes = []
    private var recent: Bytes = []

    /// `host` is the `Host` header that the backend was sent.
    public init(prefix: String, host: String) {
        self.prefix = prefix
        self.host = host
    }

    public func rewrite(url: String) -> String {
        var path: Substring = url[...]
        for scheme in ["http://", "https://", "//"] where url.hasPrefix(scheme + host + "/") {
            path = url.dropFirst(scheme.count + host.count)
        }
        guard path.hasPrefix("/"), !path.hasPrefix("//") else { return url }
        return path.hasPrefix(prefix) ? String(path) : prefix + path
    }

    /// Takes a page in pieces, and nil at its end.
    public mutating func rewrite(html: Bytes?) -> Bytes {
        guard let html else { return tag }
        var output: Bytes = []
        for byte in html {
            if !terminator.isEmpty {
                output.append(byte)
                recent.append((0x41...0x5a).contains(byte) ? byte | 0x20 : byte)
                if recent.count > terminator.count { recent.removeFirst() }
                if recent == terminator { (terminator, recent) = ([], []) }
            } else if tag.isEmpty, byte != UInt8(ascii: "<") {
                output.append(byte)
            } else if let complete = extendTag(byte) {
                output += complete
                (tag, quote) = ([], nil)
            }
        }
        return output
    }

    private mutating func extendTag(_ byte: UInt8) -> Bytes? {
        if byte == quote {
            quote = nil
        } else if quote == nil, Self.isQuote(byte), tag.last(where: { $0 > 0x20 }) == 0x3d {
            quote = byte
        }
        tag.append(byte)
        if tag.count == 4, tag.elementsEqual("<!--".utf8) {
            terminator = Bytes("-->".utf8)
            return tag
        }
        if tag.count > Self.tagBytesMax || (tag.count == 2 && byte <= 0x20) { return tag }
        guard quote == nil, byte == UInt8(ascii: ">") else { return nil }
        let name: String = Self.lowercased(tag.dropFirst().dropLast().prefix { $0 > 0x20 })
        if ["script", "style", "textarea"].contains(name) { terminator = Bytes("</\(name)".utf8) }
        return rewrittenTag
    }

    private var rewrittenTag: Bytes {
        var output: Bytes = []
        var rest: ArraySlice<UInt8> = tag.dropLast()
        while let equals = rest.firstIndex(of: UInt8(ascii: "=")) {
            let name: String = Self.lowercased(rest[..<equals].split { $0 <= 0x20 }.last ?? [])
            var value: ArraySlice<UInt8> = rest[(equals + 1)...].drop { $0 <= 0x20 }
            if let first = value.first, Self.isQuote(first) {
                value = value.dropFirst().prefix { $0 != first }
            } else {
                value = value.prefix { $0 > 0x20 }
            }
            output += rest[..<value.startIndex]
            if Self.attributes.contains(name), let url = String(validating: value, as: UTF8.self) {
                output += rewrite(url: url).utf8
            } else {
                output += value
            }
            rest = rest[value.endIndex...]
        }
        return output + tag[rest.startIndex...]
    }

    private static func isQuote(_ byte: UInt8) -> Bool { byte == 0x22 || byte == 0x27 }

    private static func lowercased(_ bytes: ArraySlice<UInt8>) -> String {
        String(decoding: bytes, as: UTF8.self).lowercased()
    }
}
