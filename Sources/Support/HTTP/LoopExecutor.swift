public import Basics
import Glibc

/// Runs tasks on a connection's event loop. For a small request, waking another thread and being
/// woken by it cost more than the work.
public final class LoopExecutor: TaskExecutor {
    /// Holds the executor whose job the thread is running.
    private static let key: pthread_key_t = {
        var key: pthread_key_t = pthread_key_t()
        let result: Int32 = unsafe pthread_key_create(&key, nil)
        precondition(result == 0, "pthread_key_create: \(result)")
        return key
    }()

    private let queue: any WorkQueue

    /// Nil if the stream's event loop takes no work.
    package init?(of stream: any HTTPServerStream) {
        guard let queue: any WorkQueue = stream.workQueue else { return nil }
        self.queue = queue
    }

    /// The event loop of the calling task, if it runs on one.
    public static var currentQueue: (any WorkQueue)? {
        guard let raw = unsafe pthread_getspecific(key) else { return nil }
        return unsafe Unmanaged<LoopExecutor>.fromOpaque(raw).takeUnretainedValue().queue
    }

    /// Runs `body` as a task on the stream's event loop would. The caller is on that loop.
    public static func run(on stream: any HTTPServerStream, _ body: () -> Void) {
        guard let executor = LoopExecutor(of: stream) else { return body() }
        let outer: UnsafeMutableRawPointer? = unsafe pthread_getspecific(key)
        unsafe pthread_setspecific(key, Unmanaged.passUnretained(executor).toOpaque())
        withExtendedLifetime(executor, body)
        unsafe pthread_setspecific(key, outer)
    }

    public func enqueue(_ job: consuming ExecutorJob) {
        let unowned = UnownedJob(job)
        queue.run { [self] in
            unsafe pthread_setspecific(Self.key, Unmanaged.passUnretained(self).toOpaque())
            unsafe unowned.runSynchronously(on: asUnownedTaskExecutor())
            pthread_setspecific(Self.key, nil)
        }
    }
}
