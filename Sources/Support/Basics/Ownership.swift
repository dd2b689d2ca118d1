// These checks use `fatalError`, because optimized code drops the message of a `precondition`.

#if DEBUG
    import Glibc
    import Synchronization

    @usableFromInline final class ThreadRecord: Sendable {
        /// 0 for no thread.
        private let thread: Atomic<pthread_t> = Atomic(0)
        private let depth: Atomic<Int> = Atomic(0)

        @usableFromInline var isCaller: Bool { thread.load(ordering: .relaxed) == pthread_self() }

        /// Records the calling thread once more. False if another one is recorded.
        @usableFromInline func claim() -> Bool {
            _ = thread.compareExchange(expected: 0, desired: pthread_self(), ordering: .acquiring)
            if isCaller { depth.add(1, ordering: .relaxed) }
            return isCaller
        }

        @usableFromInline func release() {
            guard depth.subtract(1, ordering: .relaxed).newValue == 0 else { return }
            thread.store(0, ordering: .releasing)
        }
    }
#endif

/// Traps unless the caller owns what it is about to use. Unlike `assert`, it also acts in the
/// modules that a quick build optimizes. In an optimized build it does nothing.
@inlinable @inline(__always)
public func assertOwner(
    _ isOwner: @autoclosure () -> Bool, file: StaticString = #fileID, line: UInt = #line
) {
    #if DEBUG
        if !isOwner() { fatalError("not used by its owner", file: file, line: line) }
    #endif
}

/// Asserts that one thread makes every use of something. In an optimized build it is empty and does
/// nothing.
public struct OwningThread: Sendable {
    #if DEBUG
        @usableFromInline let record: ThreadRecord = ThreadRecord()
    #endif

    public init() {}

    /// The first caller becomes the owner. A call from any other thread traps.
    @inlinable @inline(__always)
    public func assertCurrent(file: StaticString = #fileID, line: UInt = #line) {
        #if DEBUG
            if !record.claim() { fatalError("not on the owning thread", file: file, line: line) }
        #endif
    }
}

/// Asserts that uses of something never overlap, whichever threads make them. It is no lock. In an
/// optimized build it is empty and does nothing.
public struct ExclusiveUse: Sendable {
    #if DEBUG
        @usableFromInline let record: ThreadRecord = ThreadRecord()
    #endif

    public init() {}

    /// Begins a use, which must not span an `await`. Uses may nest. Traps during another thread's.
    @inlinable @inline(__always)
    public func begin(file: StaticString = #fileID, line: UInt = #line) {
        #if DEBUG
            if !record.claim() { fatalError("used by two threads at once", file: file, line: line) }
        #endif
    }

    /// Ends the calling thread's use.
    @inlinable @inline(__always)
    public func end(file: StaticString = #fileID, line: UInt = #line) {
        #if DEBUG
            assertBegun(file: file, line: line)
            record.release()
        #endif
    }

    /// Traps unless the calling thread is between `begin` and `end`.
    @inlinable @inline(__always)
    public func assertBegun(file: StaticString = #fileID, line: UInt = #line) {
        #if DEBUG
            if !record.isCaller { fatalError("used without its lock", file: file, line: line) }
        #endif
    }
}
