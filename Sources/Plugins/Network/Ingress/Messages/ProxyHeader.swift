package import Basics
import IngressRoutes
package import NIOCore

/// The header of HAProxy's PROXY protocol, in version 1 or 2. Pure.
package struct ProxyHeader: Equatable {
    package struct Malformed: Error {}

    private static let textStart: Bytes = Bytes("PROXY ".utf8)
    private static let textBytesMax: Int = 107
    private static let binaryStart: Bytes = Bytes("\r\n\r\n\0\r\nQUIT\n".utf8)

    /// Both are nil for the load balancer's own connections and for unknown protocols.
    package var source: IPAddress?
    package var destinationPort: Int?

    /// Removes the header from the start of a connection. Nil while it is incomplete.
    package static func take(from input: inout ByteBuffer) throws(Malformed) -> ProxyHeader? {
        func mayStart(with start: Bytes) -> Bool {
            zip(input.readableBytesView, start).allSatisfy { $0 == $1 }
        }
        if mayStart(with: textStart) { return try takeText(&input) }
        guard mayStart(with: binaryStart) else { throw Malformed() }
        return try takeBinary(&input)
    }

    private static func takeText(_ input: inout ByteBuffer) throws(Malformed) -> ProxyHeader? {
        let start = Bytes(input.readableBytesView.prefix(textBytesMax))
        guard let end = start.firstIndex(of: .lineFeed) else {
            guard start.count < textBytesMax else { throw Malformed() }
            return nil
        }
        guard start[..<end].last == .carriageReturn else { throw Malformed() }
        input.moveReaderIndex(forwardBy: end + 1)
        let words: [String] = start[..<(end - 1)]
            .split(separator: .space, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        if words.dropFirst().first == "UNKNOWN" { return ProxyHeader() }
        guard words.count == 6, let source = IPAddress(words[2]), IPAddress(words[3]) != nil,
            words[1] == (source.isIPv6 ? "TCP6" : "TCP4"), UInt16(words[4]) != nil,
            let port = UInt16(words[5])
        else { throw Malformed() }
        return ProxyHeader(source: source.unmapped, destinationPort: Int(port))
    }

    /// After the signature: version and command, family and transport, and the length of the rest.
    /// The rest has both addresses, both ports, and extensions, which are skipped.
    private static func takeBinary(_ input: inout ByteBuffer) throws(Malformed) -> ProxyHeader? {
        var rest: ByteBuffer = input
        guard rest.readSlice(length: binaryStart.count) != nil,
            let command: UInt8 = rest.readInteger(), let family: UInt8 = rest.readInteger()
        else { return nil }
        guard command == 0x20 || command == 0x21 else { throw Malformed() }
        guard var body = rest.readLengthPrefixedSlice(as: UInt16.self) else { return nil }
        input = rest
        guard command == 0x21, family == 0x11 || family == 0x21 else { return ProxyHeader() }
        let size: Int = family == 0x11 ? 4 : 16
        guard let source = body.readBytes(length: size), body.readSlice(length: size + 2) != nil,
            let port: UInt16 = body.readInteger()
        else { throw Malformed() }
        return ProxyHeader(source: IPAddress(bytes: source)?.unmapped, destinationPort: Int(port))
    }
}
