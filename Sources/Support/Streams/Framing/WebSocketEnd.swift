package import NIOCore

/// Follows the frames that a WebSocket server sends, to notice when it has sent its last.
package struct WebSocketEnd {
    private var header: [UInt8] = []
    private var unread: UInt64 = 0
    private var isClosing: Bool = false

    package init() {}

    /// Takes the next bytes. True once a close frame is complete.
    package mutating func isReached(after bytes: ByteBuffer) -> Bool {
        var rest: ByteBuffer = bytes
        while true {
            let skipped = Int(min(unread, UInt64(rest.readableBytes)))
            rest.moveReaderIndex(forwardBy: skipped)
            unread -= UInt64(skipped)
            if isClosing { return unread == 0 }
            guard let byte: UInt8 = rest.readInteger() else { return false }
            header.append(byte)
            guard header.count >= 2 else { continue }
            let length: UInt8 = header[1] & 0x7f
            guard header.count == (length == 127 ? 10 : length == 126 ? 4 : 2) else { continue }
            unread = length < 126 ? UInt64(length) : header[2...].reduce(0) { $0 << 8 | UInt64($1) }
            isClosing = header[0] & 0x0f == 8
            header.removeAll(keepingCapacity: true)
        }
    }
}
