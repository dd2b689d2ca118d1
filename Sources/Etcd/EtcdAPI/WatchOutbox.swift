import Basics
import HTTP
import NIOCore

/// Everything that a watch stream sends, in order. A large commit takes the stream for a while, and
/// what is sent meanwhile waits behind it.
final class WatchOutbox {
    private enum Item {
        case message(head: Bytes, events: ByteBuffer)
        case commit(LargeCommitSender)
    }

    private let stream: GRPCServerStream
    private var current: LargeCommitSender?
    /// Empty unless there is a `current` one.
    private var held = CircularBuffer<Item>(initialCapacity: 1)
    private var whenFree: [@Sendable () -> Void] = []
    private var onFailure: ((GRPCStatus) -> Void)?

    init(_ stream: GRPCServerStream) {
        self.stream = stream
    }

    /// Whether the client has taken what was sent, but for little.
    var isDrained: Bool { current == nil && stream.isDrained }

    func whenWritable(_ callback: @escaping @Sendable () -> Void) {
        if current == nil { stream.whenWritable(callback) } else { whenFree.append(callback) }
    }

    func send(_ head: Bytes, events: ByteBuffer = ByteBuffer()) {
        guard current == nil else { return held.append(.message(head: head, events: events)) }
        stream.send(head, sharing: events)
    }

    /// - Parameter onFailure: must end the stream, and close this.
    func send(_ commit: LargeCommitSender, onFailure: @escaping (GRPCStatus) -> Void) {
        self.onFailure = onFailure
        held.append(.commit(commit))
        if current == nil { sendHeld() }
    }

    func close() {
        current?.cancel()
        (current, held, whenFree, onFailure) = (nil, [], [], nil)
    }

    private func sendHeld() {
        while let item: Item = held.popFirst() {
            switch item {
            case .message(let head, let events): stream.send(head, sharing: events)
            case .commit(let sender):
                current = sender
                return sender.start { status in
                    if status.code == .ok { self.sendHeld() } else { self.onFailure?(status) }
                }
            }
        }
        (current, onFailure) = (nil, nil)
        for callback in exchange(&whenFree, with: []) { stream.whenWritable(callback) }
    }
}
