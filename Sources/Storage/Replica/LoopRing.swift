import Basics
import Glibc
import NIOCore
import NIOPosix
import WriteAheadLog

/// A `LogRing` whose completions wake an event loop. Only that loop uses it.
final class LoopRing: ChannelInboundHandler, @unchecked Sendable {
    // Sendable because it is confined to `eventLoop`.
    typealias InboundIn = ByteBuffer

    private static let retryDelay: TimeAmount = .milliseconds(10)

    private let ring: LogRing
    private let eventLoop: any EventLoop
    private let onEnd: @Sendable (Int32) -> Void
    private var isWatched: Bool = false

    /// Fails if io_uring is refused. The loop keeps the ring until it shuts down.
    ///
    /// - Parameter onEnd: gets the result of each write, on the loop.
    init?(on eventLoop: any EventLoop, onEnd: @escaping @Sendable (Int32) -> Void) {
        assertOwner(eventLoop.inEventLoop)
        guard let ring = LogRing() else { return nil }
        let notifier: Int32 = fcntl(ring.notifier, F_DUPFD_CLOEXEC, 0)
        guard notifier >= 0 else { return nil }
        self.ring = ring
        self.eventLoop = eventLoop
        self.onEnd = onEnd
        NIOPipeBootstrap(group: eventLoop)
            .channelInitializer { $0.pipeline.addHandler(self) }
            .takingOwnershipOfDescriptor(input: notifier)
            .whenSuccess { _ in self.isWatched = true }
    }

    /// Whether the ring takes writes, and the loop would hear of their end.
    var isUsable: Bool {
        assertOwner(eventLoop.inEventLoop)
        return isWatched && ring.isUsable
    }

    /// As `WriteAheadLog.submit`.
    func submit(_ log: WriteAheadLog) -> Bool { isUsable && log.submit(to: ring) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { poll() }

    private func poll() {
        assertOwner(eventLoop.inEventLoop)
        guard ring.isWriting else { return }
        switch ring.poll() {
        case .writing: break
        case .ended(let result): onEnd(result)
        case .unknown: eventLoop.scheduleTask(in: Self.retryDelay) { self.poll() }
        }
    }
}
