import DequeModule
import NIOCore
import NIOPosix

/// Runs the password checks of one event loop on other threads. Each namespace has a queue of its
/// own and one check at a time, so that its slow hashes do not keep other namespaces' users out.
final class PasswordChecks {
    private struct Check {
        let verify: @Sendable () -> Bool
        let done: (Bool) -> Void
    }

    private static let queuedMax: Int = 64

    private let loop: any EventLoop
    private var queues: [String: Deque<Check>] = [:]

    init(loop: any EventLoop) { self.loop = loop }

    /// Returns false if the namespace's queue is full.
    func submit(
        namespace: String, verify: @escaping @Sendable () -> Bool, done: @escaping (Bool) -> Void
    ) -> Bool {
        let count: Int = queues[namespace]?.count ?? 0
        guard count < Self.queuedMax else { return false }
        queues[namespace, default: []].append(Check(verify: verify, done: done))
        if count == 0 { start(namespace) }
        return true
    }

    private func start(_ namespace: String) {
        guard let check = queues[namespace]?.first else { return queues[namespace] = nil }
        NIOThreadPool.singleton.runIfActive(eventLoop: loop, check.verify)
            .assumeIsolated().whenComplete { result in
                self.queues[namespace]?.removeFirst()
                self.start(namespace)
                check.done((try? result.get()) == true)
            }
    }
}
