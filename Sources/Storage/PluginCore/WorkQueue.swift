public import Basics
import DequeModule
import HeapModule

/// Keys that need a reconcile: each once, first come first served, with timed and backed-off
/// returns.
///
/// Time is an argument. A key that is added while it waits for a timer stays on both; the
/// earlier one wins and the timer finds nothing to do.
public struct WorkQueue<Key: Hashable & Comparable & Sendable>: Sendable {
    /// First and longest delay after failures of one key; each failure doubles it.
    public static var backOffFirst: UInt64 { 10 }
    public static var backOffLongest: UInt64 { 30_000 }

    private var ready: Deque<Key> = []
    private var isReady: Set<Key> = []
    private var due: [Key: MonotonicTime] = [:]
    private var timers: Heap<Timer> = []
    private var failures: [Key: Int] = [:]

    private struct Timer: Sendable, Comparable {
        var time: MonotonicTime
        var key: Key

        static func < (left: Timer, right: Timer) -> Bool {
            (left.time, left.key) < (right.time, right.key)
        }
    }

    public init() {}

    public var isEmpty: Bool { ready.isEmpty }
    public var readyCount: Int { ready.count }
    public var timerCount: Int { due.count }

    public mutating func add(_ key: Key) {
        if isReady.insert(key).inserted { ready.append(key) }
    }

    /// Puts back a key that was taken and not worked on.
    public mutating func putBack(_ key: Key) {
        if isReady.insert(key).inserted { ready.prepend(key) }
    }

    /// Takes the next key that is ready.
    public mutating func take() -> Key? {
        guard let key = ready.popFirst() else { return nil }
        isReady.remove(key)
        // A burst must not keep its memory.
        if ready.isEmpty, isReady.capacity > 4096 { (ready, isReady) = ([], []) }
        return key
    }

    /// Adds the key at `time` at the latest; an earlier appointment stays.
    public mutating func add(_ key: Key, at time: MonotonicTime) {
        if let known = due[key], known <= time { return }
        due[key] = time
        timers.insert(Timer(time: time, key: key))
    }

    /// Adds the key after its back-off, which grows with each failure in a row.
    public mutating func addAfterFailure(_ key: Key, now: MonotonicTime) {
        let count = failures[key, default: 0]
        failures[key] = count + 1
        let delay = min(Self.backOffFirst << UInt64(min(count, 20)), Self.backOffLongest)
        add(key, at: now.advanced(milliseconds: delay))
    }

    public mutating func succeeded(_ key: Key) {
        failures[key] = nil
    }

    /// Moves keys whose time has come to the ready ones.
    public mutating func advance(to now: MonotonicTime) {
        while let first = timers.min, first.time <= now {
            timers.removeMin()
            // A timer that an earlier appointment replaced is no longer in `due`.
            guard due[first.key] == first.time else { continue }
            due[first.key] = nil
            add(first.key)
        }
    }

    /// When the next timer is due, or nil.
    public mutating func nextTime() -> MonotonicTime? {
        while let first = timers.min {
            if due[first.key] == first.time { return first.time }
            timers.removeMin()
        }
        return nil
    }

    public mutating func removeAll() {
        self = WorkQueue()
    }
}
