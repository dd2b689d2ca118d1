import CMartlet
import Glibc
import Synchronization

/// A thread of the operating system, for work that blocks: Swift's own threads must not.
@safe package final class OSThread: Sendable {
    private let handle: pthread_t
    private let isJoined: Atomic<Bool> = Atomic(false)

    /// What a thread leaves to others where processors are short; the number is its niceness.
    package enum Urgency: CInt {
        /// On the way of a write, a heartbeat or a keep-alive.
        case first = 0
        /// Somebody waits, and there may be much of it: a flood of lists must not depose a leader.
        case reads = 5
        /// Nobody waits, and it takes long.
        case background = 10

        /// Linux has a niceness for each thread; 0 is the one that calls.
        fileprivate func apply() {
            guard self != .first else { return }
            setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, rawValue)
        }
    }

    private final class Start {
        let name: String
        let urgency: Urgency
        let body: () -> Void

        init(_ name: String, _ urgency: Urgency, _ body: @escaping () -> Void) {
            self.name = name
            self.urgency = urgency
            self.body = body
        }
    }

    private init(_ handle: pthread_t) { self.handle = handle }

    /// Nobody will wait for it: else its stack would stay when it has ended.
    deinit {
        if !isJoined.load(ordering: .relaxed) { pthread_detach(handle) }
    }

    /// Runs `body` on a new thread, and traps if the system has none left.
    ///
    /// At most 15 bytes of the name are shown.
    package static func start(
        _ name: String, _ urgency: Urgency = .first, _ body: @escaping @Sendable () -> Void
    ) -> OSThread {
        do { return try attempt(name, urgency, body) } catch { fatalError(error.message) }
    }

    /// As `start`, but throws if no thread can be started.
    static func attempt(
        _ name: String, _ urgency: Urgency = .first, _ body: @escaping @Sendable () -> Void
    ) throws(HostError) -> OSThread {
        var handle = pthread_t()
        let start = unsafe Unmanaged.passRetained(Start(name, urgency, body))
        let result = unsafe pthread_create(
            &handle, nil,
            { raw in
                guard let raw = unsafe raw else { return nil }
                let start = unsafe Unmanaged<Start>.fromOpaque(raw).takeRetainedValue()
                unsafe martlet_name_thread(start.name)
                start.urgency.apply()
                start.body()
                return nil
            }, start.toOpaque())
        guard result == 0 else {
            unsafe start.release()
            throw HostError("cannot start a thread: \(errnoText(result))")
        }
        return OSThread(handle)
    }

    /// Waits for the end of the thread. Call it once. On the thread itself, it returns at once.
    package func join() {
        guard pthread_equal(handle, pthread_self()) == 0 else { return }
        pthread_join(handle, nil)
        isJoined.store(true, ordering: .relaxed)
    }
}
