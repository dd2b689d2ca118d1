import Basics
import NIOCore

/// The event loop of a replica's peers, with a queue that runs in order and wakes it once.
final class PeerLoop: Sendable {
    private struct Waiting {
        var work: [@Sendable () -> Void] = []
        /// Somebody wakes the loop, or has.
        var isClaimed: Bool = false

        mutating func claim() -> Bool {
            defer { isClaimed = true }
            return !isClaimed
        }
    }

    let eventLoop: any EventLoop
    private let waiting: Locked<Waiting> = Locked(Waiting())

    init(_ eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
    }

    func run(_ work: @escaping @Sendable () -> Void) {
        let wakes: Bool = waiting.withLock { waiting in
            waiting.work.append(work)
            return waiting.claim()
        }
        if wakes { wake() }
    }

    /// Wakes the loop once for all that `body` has it run. `body` must not wait.
    func gather(_ body: () -> Void) {
        guard waiting.withLock({ $0.claim() }) else { return body() }
        body()
        let wakes: Bool = waiting.withLock { waiting in
            waiting.isClaimed = !waiting.work.isEmpty
            return waiting.isClaimed
        }
        if wakes { wake() }
    }

    private func wake() {
        eventLoop.execute {
            let all: [@Sendable () -> Void] = self.waiting.withLock { waiting in
                defer { waiting = Waiting() }
                return waiting.work
            }
            for work in all { work() }
        }
    }
}
