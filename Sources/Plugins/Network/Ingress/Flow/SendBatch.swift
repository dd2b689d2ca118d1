import CBatchIO
package import NIOCore

/// Sends small messages to many sockets in one system call. After a single `send`, the peer that it
/// wakes often takes the proxy's processor. Only the thread that made a batch may use it.
@safe package final class SendBatch {
    package static let messagesMax: Int = Int(MARTLET_SENDS_MAX)

    /// Nil once the kernel has refused it.
    private var ring: OpaquePointer?
    private var count: Int = 0

    package init() { unsafe ring = martlet_sends_open() }

    deinit { close() }

    /// False if the batch takes no messages, because the kernel does not allow io_uring.
    package var isOpen: Bool { unsafe ring != nil }

    /// Copies a message, or returns false. A socket may have one message in a batch, and must stay
    /// open until `submit`.
    package func add(_ bytes: ByteBuffer, for socket: CInt) -> Bool {
        guard let ring = unsafe ring else { return false }
        let isAdded: Bool = unsafe bytes.withUnsafeReadableBytes {
            unsafe martlet_sends_add(ring, socket, $0.baseAddress, $0.count)
        }
        if isAdded { count += 1 }
        return isAdded
    }

    /// Returns for each message how many bytes its socket took at once, which is 0 after an error.
    package func submit() -> [Int] {
        guard let ring = unsafe ring, count > 0 else { return [] }
        var taken: [Int] = Array(repeating: 0, count: count)
        count = 0
        if unsafe !martlet_sends_submit(ring, &taken) { close() }
        return taken
    }

    private func close() {
        if let ring = unsafe ring { unsafe martlet_sends_close(ring) }
        unsafe ring = nil
    }
}
