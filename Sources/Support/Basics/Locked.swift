import Glibc

/// A value behind a pthread mutex.
///
/// `Synchronization.Mutex` of Swift 6.3 takes the priority-inheritance futex path on Linux, which
/// is slow under contention; this is the one place that knows.
@safe public final class Locked<Value: ~Copyable>: @unchecked Sendable {
    // Sendable because every access goes through `withLock`.
    private let mutex: UnsafeMutablePointer<pthread_mutex_t>
    /// Behind a pointer: the mutex sees to exclusive access already, and having Swift check it once
    /// more at run time costs as much as the lock.
    private let value: UnsafeMutablePointer<Value>

    public init(_ value: consuming sending Value) {
        unsafe mutex = .allocate(capacity: 1)
        unsafe mutex.initialize(to: pthread_mutex_t())
        #if DEBUG
            // Such a mutex refuses its own holder instead of hanging.
            var attributes = pthread_mutexattr_t()
            unsafe pthread_mutexattr_init(&attributes)
            unsafe pthread_mutexattr_settype(&attributes, Int32(PTHREAD_MUTEX_ERRORCHECK))
            let result = unsafe pthread_mutex_init(mutex, &attributes)
        #else
            let result = unsafe pthread_mutex_init(mutex, nil)
        #endif
        precondition(result == 0, "pthread_mutex_init: \(result)")
        unsafe self.value = .allocate(capacity: 1)
        unsafe self.value.initialize(to: value)
    }

    deinit {
        unsafe pthread_mutex_destroy(mutex)
        unsafe mutex.deallocate()
        unsafe value.deinitialize(count: 1)
        unsafe value.deallocate()
    }

    public func withLock<Result: ~Copyable, Failure: Error>(
        _ body: (inout sending Value) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        let result = unsafe pthread_mutex_lock(mutex)
        // This fails if the calling thread holds the lock already.
        assertOwner(result == 0)
        defer { unsafe pthread_mutex_unlock(mutex) }
        return unsafe try body(&value.pointee)
    }
}
