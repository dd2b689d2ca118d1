import Basics
import HTTP
import NIOCore

/// Completes a promise with the last message of a call, or with its failure.
final class CallReceiver: GRPCClientReceiver {
    private let message: Locked<Bytes> = Locked([])
    private let promise: EventLoopPromise<Bytes>
    private let onMessage: @Sendable () -> Void
    let stream: Locked<GRPCClientStream?> = Locked(nil)

    init(_ promise: EventLoopPromise<Bytes>, onMessage: @escaping @Sendable () -> Void) {
        self.promise = promise
        self.onMessage = onMessage
    }

    func receive(_ bytes: Bytes) {
        message.withLock { $0 = bytes }
        stream.withLock { $0 }?.consumed(messageBytes: bytes.count)
        onMessage()
    }

    func finished(_ status: GRPCStatus) {
        guard status.code == .ok else { return promise.fail(status) }
        promise.succeed(message.withLock { $0 })
    }
}
