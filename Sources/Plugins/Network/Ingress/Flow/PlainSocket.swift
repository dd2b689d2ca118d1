import Glibc
import NIOCore

/// The socket of a channel without TLS. For a small message, NIO's pipeline and write queue cost
/// more than parsing does. Used on the channel's event loop.
struct PlainSocket {
    private let channel: any Channel
    private let descriptor: CInt

    init?(_ channel: any Channel) {
        guard channel.tlsContext == nil else { return nil }
        let found: CInt? = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(
            of: CInt.self, { $0 })
        guard let found else { return nil }
        self.channel = channel
        descriptor = found
    }

    /// Consumes what the kernel takes at once. The caller writes the rest to the channel, which
    /// then meets any error itself. The channel must hold no unsent bytes.
    func send(_ bytes: inout ByteBuffer) {
        // After a close, the number may belong to another socket.
        guard channel.isActive else { return }
        let count: Int = unsafe bytes.withUnsafeReadableBytes {
            unsafe Glibc.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
        }
        if count > 0 { bytes.moveReaderIndex(forwardBy: count) }
    }

    /// Returns whether the batch has taken the bytes. The channel must hold no unsent bytes.
    func add(_ bytes: ByteBuffer, to batch: SendBatch) -> Bool {
        channel.isActive && batch.add(bytes, for: descriptor)
    }
}
