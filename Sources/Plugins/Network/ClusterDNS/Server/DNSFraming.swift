import Basics
import NIOCore

/// DNS over TCP: each message follows its length in two bytes.
struct DNSFraming: ByteToMessageDecoder {
    typealias InboundOut = Bytes

    static func frame(_ message: Bytes) -> ByteBuffer {
        ByteBuffer(bytes: UInt16(clamping: message.count).networkBytes + message)
    }

    mutating func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) -> DecodingState
    {
        guard let message = buffer.readLengthPrefixedSlice(as: UInt16.self) else {
            return .needMoreData
        }
        context.fireChannelRead(wrapInboundOut(Bytes(message.readableBytesView)))
        return .continue
    }
}
