import Basics
import Documents
import EtcdMessages
import HTTP
import Keyspace
import NIOCore
import Store

/// Sends a watcher a commit that nobody holds because of its size.
///
/// A gRPC message begins with its length, so the commit is read twice: to measure its messages,
/// and again as the client takes them.
final class LargeCommitSender: @unchecked Sendable {
    // Sendable because all state belongs to the stream's event loop.

    /// What a client that stalls holds, beside the event that goes beyond it.
    private static let pageBytes: Int = 64 * 1024

    private let commit: LargeCommit
    private let stream: GRPCServerStream
    private var response: WatchStreamResponse
    private var fragments: WatchFragments
    /// The number of messages that have begun, and what the last of them still lacks.
    private var begun: Int = 0
    private var missing = WatchFragments.Size()
    private var done: ((GRPCStatus) -> Void)?

    /// - Parameter response: without events.
    init(
        _ commit: LargeCommit, as response: WatchStreamResponse, messageBytesMax: Int,
        on stream: GRPCServerStream
    ) {
        (self.commit, self.response, self.stream) = (commit, response, stream)
        fragments = WatchFragments(messageBytesMax: messageBytesMax)
    }

    /// - Parameter done: after any status but `ok`, the stream may end within a message.
    func start(_ done: @escaping (GRPCStatus) -> Void) {
        self.done = done
        measure(from: commit.start)
    }

    func cancel() { done = nil }

    private func read(
        _ mark: LargeCommit.Mark, _ take: @escaping @Sendable (LargeCommit.Page) -> Void
    ) {
        commit.page(at: mark, bytesMax: Self.pageBytes) { result in
            self.stream.later {
                assertOwner(self.stream.eventLoop.inEventLoop)
                guard self.done != nil else { return }
                guard case .success(let page) = result else { return self.interrupt() }
                take(page)
            }
        }
    }

    private func measure(from mark: LargeCommit.Mark) {
        read(mark) { page in
            self.fragments.add(page.events)
            if let next = page.next { return self.measure(from: next) }
            self.stream.whenWritable { self.send(from: self.commit.start) }
        }
    }

    private func send(from mark: LargeCommit.Mark) {
        read(mark) { page in
            guard self.send(page.events[...]) else { return }
            guard let next = page.next else {
                let isWhole = self.begun == self.fragments.sizes.count && self.missing.events == 0
                return isWhole ? self.finish(.ok) : self.interrupt()
            }
            self.stream.whenWritable { self.send(from: next) }
        }
    }

    /// False if the sender has ended instead.
    private func send(_ events: ArraySlice<Event>) -> Bool {
        var rest: ArraySlice<Event> = events
        while !rest.isEmpty {
            guard missing.events > 0 || beginMessage() else { return false }
            let some = Array(rest.prefix(missing.events))
            let part = ByteBuffer(some)
            rest.removeFirst(some.count)
            missing.events -= some.count
            missing.bytes -= part.readableBytes
            guard missing.events > 0 ? missing.bytes > 0 : missing.bytes == 0 else {
                interrupt()
                return false
            }
            stream.send(part: part)
        }
        return true
    }

    private func beginMessage() -> Bool {
        guard begun < fragments.sizes.count else {
            interrupt()
            return false
        }
        missing = fragments.sizes[begun]
        begun += 1
        response.isFragment = begun < fragments.sizes.count
        let head: Bytes = response.protobufBytes
        guard let total = UInt32(exactly: head.count + missing.bytes) else {
            let text = "martlet: a revision is larger than a message can be: ask for fragments"
            finish(GRPCStatus(.resourceExhausted, text))
            return false
        }
        stream.begin(messageBytes: total, head)
        return true
    }

    /// A compaction has overtaken the reads, or the store has stopped. The client resumes its
    /// watchers from the last whole revision, and then learns which it was.
    private func interrupt() { finish(GRPCStatus(StoreError.stopped)) }

    private func finish(_ status: GRPCStatus) { done.take()?(status) }
}
