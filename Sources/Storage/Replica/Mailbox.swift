import Basics
import Glibc

/// A queue from any thread to one, drained in batches: one wake-up per batch.
///
/// Bounded: `send` refuses above the limit, so that a fast producer hears about it. What must not
/// get lost (acknowledgements of our own threads) is sent with `sendAlways`; its number is bounded
/// by what those threads were given to do.
@safe final class Mailbox<Element: Sendable>: Sleeper, @unchecked Sendable {
    // Sendable because everything below is touched only with the mutex held.
    private let mutex: UnsafeMutablePointer<pthread_mutex_t>
    private let condition: UnsafeMutablePointer<pthread_cond_t>
    private var items: [Element] = []
    /// Items before this one are taken; only `takeOne` moves it.
    private var head = 0
    private var waiters = 0
    /// Waiters that have been woken and have not run yet.
    private var woken = 0
    private let limit: Int
    private var isClosed = false
    /// Called once, in the place of waking the taker.
    private var standIn: (@Sendable () -> Void)?
    /// Said with `standIn`: items that may gather can wait.
    private var gathers: Bool = false

    init(limit: Int) {
        self.limit = limit
        unsafe mutex = .allocate(capacity: 1)
        unsafe mutex.initialize(to: pthread_mutex_t())
        unsafe condition = .allocate(capacity: 1)
        unsafe condition.initialize(to: pthread_cond_t())
        var attributes = pthread_condattr_t()
        unsafe pthread_mutex_init(mutex, nil)
        unsafe pthread_condattr_init(&attributes)
        unsafe pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        unsafe pthread_cond_init(condition, &attributes)
        unsafe pthread_condattr_destroy(&attributes)
    }

    deinit {
        unsafe pthread_cond_destroy(condition)
        unsafe pthread_mutex_destroy(mutex)
        unsafe condition.deallocate()
        unsafe mutex.deallocate()
    }

    /// False when the queue is full. What `canWait` is taken with what comes next, or at the
    /// taker's deadline; so is what `mayGather`, if `whenFilled` was told that it gathers.
    func send(_ item: Element, canWait: Bool = false, mayGather: Bool = false) -> Bool {
        unsafe pthread_mutex_lock(mutex)
        guard items.count - head < limit, !isClosed else {
            unsafe pthread_mutex_unlock(mutex)
            return false
        }
        items.append(item)
        unlockAndWake(unless: canWait || mayGather && gathers && standIn != nil)
        return true
    }

    func sendAlways(_ item: Element) {
        unsafe pthread_mutex_lock(mutex)
        if !isClosed { items.append(item) }
        unlockAndWake()
    }

    /// Takes what waits, and refuses everything from now on.
    func close() -> [Element] {
        unsafe pthread_mutex_lock(mutex)
        defer { unsafe pthread_mutex_unlock(mutex) }
        isClosed = true
        defer { (items, head) = ([], 0) }
        return Array(items[head...])
    }

    /// Takes the waiting items that match, and leaves the others in their order.
    func take(where matches: (Element) -> Bool) -> [Element] {
        unsafe pthread_mutex_lock(mutex)
        defer { unsafe pthread_mutex_unlock(mutex) }
        let waiting: ArraySlice<Element> = items[head...]
        (items, head) = (waiting.filter { !matches($0) }, 0)
        return waiting.filter(matches)
    }

    /// Whoever is woken needs the mutex: it is given back before.
    private func unlockAndWake(unless canWait: Bool = false) {
        assertOwner(isLocked)
        let wakes = !canWait && !items.isEmpty && waiters > woken
        if wakes { woken += 1 }
        // Every sender tries: one that puts its wake-ups off must not hold up the others.
        let callsStandIn: Bool = !canWait && standIn != nil
        unsafe pthread_mutex_unlock(mutex)
        if wakes || callsStandIn { WakeBatch.wake(self) }
    }

    /// For assertions only. It cannot tell which thread holds the mutex.
    private var isLocked: Bool { unsafe pthread_mutex_trylock(mutex) == EBUSY }

    /// For a taker that does not wait here: the sender of the next item that cannot wait calls
    /// `standIn`. False, and nothing is called, if there are items already.
    func whenFilled(gathers: Bool, _ standIn: @escaping @Sendable () -> Void) -> Bool {
        unsafe pthread_mutex_lock(mutex)
        defer { unsafe pthread_mutex_unlock(mutex) }
        guard items.isEmpty else { return false }
        self.standIn = standIn
        self.gathers = gathers
        return true
    }

    /// Takes back what `whenFilled` was given; false if it is called instead, or has been.
    func cancelWhenFilled() -> Bool {
        unsafe pthread_mutex_lock(mutex)
        defer { unsafe pthread_mutex_unlock(mutex) }
        guard standIn != nil else { return false }
        standIn = nil
        return true
    }

    /// As `take`, without waiting.
    func takeWaiting(into batch: inout [Element]) {
        batch.removeAll(keepingCapacity: true)
        unsafe pthread_mutex_lock(mutex)
        swap(&batch, &items)
        unsafe pthread_mutex_unlock(mutex)
    }

    func wakeUp() {
        unsafe pthread_mutex_lock(mutex)
        let standIn: (@Sendable () -> Void)? = items.isEmpty ? nil : standIn
        if standIn != nil { self.standIn = nil }
        unsafe pthread_mutex_unlock(mutex)
        if let standIn { standIn() } else { unsafe pthread_cond_signal(condition) }
    }

    /// Waits once; false when the time is up.
    private func wait(until deadline: MonotonicTime?) -> Bool {
        assertOwner(isLocked)
        waiters += 1
        defer {
            waiters -= 1
            woken = max(0, woken - 1)
        }
        guard let deadline else {
            return unsafe pthread_cond_wait(condition, mutex) == 0
        }
        var time = timespec(
            tv_sec: Int(deadline.nanoseconds / 1_000_000_000),
            tv_nsec: Int(deadline.nanoseconds % 1_000_000_000))
        return unsafe pthread_cond_timedwait(condition, mutex, &time) != ETIMEDOUT
    }

    /// Puts everything that waits into `batch`, which is emptied first. Waits for something to
    /// come, until `deadline` if there is one; the batch is empty if nothing came.
    func take(into batch: inout [Element], until deadline: MonotonicTime? = nil) {
        batch.removeAll(keepingCapacity: true)
        unsafe pthread_mutex_lock(mutex)
        defer { unsafe pthread_mutex_unlock(mutex) }
        while items.isEmpty {
            guard wait(until: deadline) else { break }
        }
        swap(&batch, &items)
    }

    /// Takes the oldest item, for several threads that share a queue.
    func takeOne() -> Element {
        unsafe pthread_mutex_lock(mutex)
        while head == items.count { _ = wait(until: nil) }
        let item = items[head]
        head += 1
        // What is taken goes also while there is always more.
        if head == items.count || head > 64 && head > items.count / 2 {
            items.removeSubrange(..<head)
            head = 0
        }
        unlockAndWake()
        return item
    }
}
