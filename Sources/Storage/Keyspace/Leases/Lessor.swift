public import Basics
import HeapModule

/// Decides when leases end. A pure instance of the leader: time is an argument, and what it
/// says goes through the log as `leaseRevoke` before anything is deleted.
public struct Lessor: Sendable {
    private struct Lease {
        var ttlSeconds: Int64
        var expiry: MonotonicTime
        /// When `expired` looks at it next: the one of its alarms that is not stale. Never again
        /// once it has told of it.
        var alarm: MonotonicTime
        /// When the followers should learn of the remaining time; nil if little is left.
        var checkpoint: MonotonicTime?
        var telling = Telling()
        /// `expired` told of it.
        var isEnding = false
        /// When this leader took the lease over; nil once it is renewed.
        var inherited: MonotonicTime?
    }

    /// What the followers know of a lease's time, and hence whoever leads next.
    private struct Telling {
        /// They were last told of less than the whole.
        var isLess = false
        /// So many times they were told is not applied yet.
        var underWay = 0
        /// The time started anew since they were last told.
        var isDue = false
        /// A client that started it anew waits until they know.
        var isAwaited = false
    }

    public enum Renewal: Sendable, Hashable {
        /// The lease is gone or ends.
        case none
        case done(ttlSeconds: Int64)
        /// Not to be answered before the followers know, whose remaining time is shorter: see
        /// `checkpoints`.
        case pending
    }

    /// A point in time at which a lease has to be looked at. Stale ones are skipped.
    private struct Alarm: Comparable {
        var time: MonotonicTime
        var id: Int64
        static func < (left: Alarm, right: Alarm) -> Bool {
            (left.time, left.id) < (right.time, right.id)
        }
    }

    /// Longest and shortest time between checkpoints of a lease. etcd's, where they are on, come
    /// every 300 s. A lease of less than five seconds has none: an election takes as long as it.
    private static let checkpointSecondsMax: Int64 = 300
    private static let checkpointSecondsMin: Int64 = 2

    private var leases: [Int64: Lease] = [:]
    private var expiries = Heap<Alarm>()
    private var checkpointAlarms = Heap<Alarm>()
    private var renewed: [Int64] = []

    public init() {}

    /// The time to live that a grant of `seconds` gets: as with etcd at least one and a half
    /// election timeouts in whole seconds, so that a lease outlives an election. Nil when it is
    /// over etcd's limit.
    public static func grantable(_ seconds: Int64, electionMilliseconds: UInt64) -> Int64? {
        guard seconds <= LeaseEntry.ttlSecondsMax else { return nil }
        return max(seconds, Int64((electionMilliseconds * 3 / 2 + 999) / 1000))
    }

    /// Becoming leader: every lease gets its remaining time again, from `now` on, plus
    /// `extendMilliseconds` for keep-alives that got lost in the election.
    public mutating func promote(
        _ leases: [LeaseStatus], now: MonotonicTime, extendMilliseconds: UInt64
    ) {
        demote()
        for lease in leases {
            set(
                lease.id, ttlSeconds: lease.grantedTTLSeconds,
                Telling(isLess: lease.remainingTTLSeconds < lease.grantedTTLSeconds),
                expiry: now.advanced(
                    seconds: Mutant.isOn(.leaseForgetsTime) ? 0 : lease.remainingTTLSeconds
                )
                .advanced(milliseconds: extendMilliseconds), now: now, isInherited: true)
        }
    }

    /// No longer leader: knows of no lease.
    public mutating func demote() {
        leases = [:]
        expiries = Heap()
        checkpointAlarms = Heap()
        renewed = []
    }

    /// A grant was applied.
    public mutating func granted(id: Int64, ttlSeconds: Int64, now: MonotonicTime) {
        set(
            id, ttlSeconds: ttlSeconds, Telling(), expiry: now.advanced(seconds: ttlSeconds),
            now: now)
    }

    /// A revoke was applied.
    public mutating func revoked(id: Int64) {
        leases[id] = nil
        tidy()
    }

    /// Starts the time anew.
    public mutating func keepAlive(id: Int64, now: MonotonicTime) -> Renewal {
        // A renewal that comes before the end does counts, also where a long round let it wait.
        guard let lease = leases[id], !lease.isEnding else { return .none }
        if Mutant.isOn(.keepAliveForgotten) { return .done(ttlSeconds: lease.ttlSeconds) }
        // The extension from `promote` must stay: the previous leader may still answer renewals.
        set(
            id, ttlSeconds: lease.ttlSeconds, lease.telling,
            expiry: max(lease.expiry, now.advanced(seconds: lease.ttlSeconds)), now: now)
        tidy()
        guard lease.telling.isLess || lease.telling.underWay > 0 else {
            return .done(ttlSeconds: lease.ttlSeconds)
        }
        leases[id]?.telling.isAwaited = true
        if lease.telling.isLess { beDue(id) }
        return .pending
    }

    /// Whether followers have to be told of renewals.
    public var hasRenewals: Bool { !renewed.isEmpty }

    /// What was told of a lease is applied. Returns its whole time if all that was promised is
    /// known now.
    public mutating func checkpointed(_ told: LeaseRemaining) -> Int64? {
        guard let lease = leases[told.id] else { return nil }
        guard lease.telling.underWay > 0 else {
            // It was said of a lease that had the same id before.
            if told.remainingSeconds < lease.ttlSeconds { beDue(told.id) }
            return nil
        }
        leases[told.id]?.telling.underWay -= 1
        // What was told first may be less than what was promised since.
        // Nor does it count if the end is on its way.
        guard lease.telling.underWay == 1, !lease.telling.isDue, !lease.isEnding else {
            return nil
        }
        leases[told.id]?.telling.isAwaited = false
        return lease.ttlSeconds
    }

    /// What was to be told was not taken: what a client waits for is told again, and the rest with
    /// the next checkpoint.
    public mutating func notTold(_ checkpoints: [LeaseRemaining]) {
        for told in checkpoints where leases[told.id] != nil {
            leases[told.id]?.telling.underWay -= 1
            leases[told.id]?.telling.isLess = true
            if leases[told.id]?.telling.isAwaited == true { beDue(told.id) }
        }
    }

    private mutating func beDue(_ id: Int64) {
        guard leases[id]?.telling.isDue == false else { return }
        leases[id]?.telling.isDue = true
        leases[id]?.telling.isLess = true
        renewed.append(id)
    }

    /// Whole seconds left, 0 when it has expired; nil when there is no such lease.
    public func remainingSeconds(id: Int64, now: MonotonicTime) -> Int64? {
        leases[id].map { lease in
            Int64((lease.expiry.milliseconds(since: now) + 999) / 1000)
        }
    }

    /// Leases to revoke, `limit` at most, the longest expired first. Each is told once: what a
    /// leader has taken into its log is not lost as long as it leads, and a second revoke could
    /// meet a lease that was granted under the same id meanwhile.
    public mutating func expired(now: MonotonicTime, limit: Int = 4000) -> [Int64] {
        var ids: [Int64] = []
        while ids.count < limit, let alarm = expiries.min, alarm.time <= now {
            expiries.removeMin()
            guard leases[alarm.id]?.alarm == alarm.time else { continue }
            ids.append(alarm.id)
            leases[alarm.id]?.alarm = MonotonicTime(nanoseconds: .max)
            leases[alarm.id]?.isEnding = true
        }
        return ids
    }

    /// What was to end was not taken: `expired` tells of it when it is asked next.
    public mutating func notEnded(_ ids: [Int64], now: MonotonicTime) {
        for id in ids where leases[id] != nil {
            leases[id]?.alarm = now
            expiries.insert(Alarm(time: now, id: id))
        }
    }

    /// When to ask `expired` next, perhaps too early; nil when there is no lease.
    public var nextExpiry: MonotonicTime? { expiries.min?.time }

    /// When the next lease ends or needs a checkpoint, unless it is renewed; nil if none will.
    public mutating func nextAlarm() -> MonotonicTime? {
        while let alarm = expiries.min, leases[alarm.id]?.alarm != alarm.time {
            expiries.removeMin()
        }
        while let alarm = checkpointAlarms.min, leases[alarm.id]?.checkpoint != alarm.time {
            checkpointAlarms.removeMin()
        }
        guard let checkpoint: MonotonicTime = checkpointAlarms.min?.time else { return nextExpiry }
        return min(checkpoint, nextExpiry ?? checkpoint)
    }

    /// The first checkpoint comes when half of the time is gone, so that a lease that is kept alive
    /// needs none; from then on one with each eighth. After a failover a lease ends late by an
    /// eighth of its time, or by half if it was granted or kept alive shortly before.
    private static func firstCheckpoint(_ remaining: Int64) -> Int64? {
        remaining > 2 * checkpointSecondsMin
            ? min(checkpointSecondsMax, remaining / 2) : nil
    }

    /// A new leader checkpoints an inherited lease early and then at doubling intervals.
    /// Otherwise terms shorter than the usual interval would restart the lease forever.
    private static func pauseMax(_ lease: Lease, _ now: MonotonicTime) -> Int64 {
        guard let inherited: MonotonicTime = lease.inherited else { return checkpointSecondsMax }
        let seconds: Int64 = Int64(now.milliseconds(since: inherited) / 1000)
        return min(checkpointSecondsMax, max(checkpointSecondsMin, seconds))
    }

    private static func nextCheckpoint(_ ttl: Int64, _ remaining: Int64, _ pauseMax: Int64)
        -> Int64?
    {
        let interval = max(checkpointSecondsMin, min(pauseMax, ttl / 8))
        return remaining > interval ? interval : nil
    }

    /// Leases whose remaining time the followers should learn of, `limit` at most, so that it
    /// survives a failover: those that were not kept alive, and those whose time started anew after
    /// the followers had learnt of less.
    public mutating func checkpoints(now: MonotonicTime, limit: Int = 4000) -> [LeaseRemaining] {
        var due: [LeaseRemaining] = []
        let first = renewed.prefix(limit)
        renewed.removeFirst(first.count)
        for id in first where leases[id]?.telling.isDue == true { tell(id, now, &due) }
        while due.count < limit, let alarm = checkpointAlarms.min, alarm.time <= now {
            checkpointAlarms.removeMin()
            guard let lease = leases[alarm.id], lease.checkpoint == alarm.time else { continue }
            let remaining = tell(alarm.id, now, &due)
            leases[alarm.id]?.checkpoint = nil
            let pauseMax: Int64 = Self.pauseMax(lease, now)
            if let seconds = Self.nextCheckpoint(lease.ttlSeconds, remaining, pauseMax) {
                let next = now.advanced(seconds: seconds)
                leases[alarm.id]?.checkpoint = next
                checkpointAlarms.insert(Alarm(time: next, id: alarm.id))
            }
        }
        return due
    }

    /// Returns the seconds that are left; of a lease that is over nobody needs to know.
    @discardableResult
    private mutating func tell(
        _ id: Int64, _ now: MonotonicTime, _ due: inout [LeaseRemaining]
    ) -> Int64 {
        guard let lease = leases[id], let remaining = remainingSeconds(id: id, now: now),
            remaining > 0
        else { return 0 }
        due.append(LeaseRemaining(id: id, remainingSeconds: min(remaining, lease.ttlSeconds)))
        leases[id]?.telling = Telling(
            isLess: remaining < lease.ttlSeconds, underWay: lease.telling.underWay + 1,
            isAwaited: lease.telling.isAwaited)
        return remaining
    }

    private mutating func set(
        _ id: Int64, ttlSeconds: Int64, _ telling: Telling, expiry: MonotonicTime,
        now: MonotonicTime, isInherited: Bool = false
    ) {
        var lease = Lease(
            ttlSeconds: ttlSeconds, expiry: expiry, alarm: expiry, checkpoint: nil,
            telling: telling, inherited: isInherited ? now : nil)
        let remaining = Int64(expiry.milliseconds(since: now) / 1000)
        if let seconds = Self.firstCheckpoint(remaining) {
            let checkpoint = now.advanced(seconds: min(seconds, Self.pauseMax(lease, now)))
            lease.checkpoint = checkpoint
            checkpointAlarms.insert(Alarm(time: checkpoint, id: id))
        }
        leases[id] = lease
        expiries.insert(Alarm(time: expiry, id: id))
    }

    /// Drops stale alarms when they are most of a heap. The order in which live ones are put
    /// back does not show.
    private mutating func tidy() {
        if expiries.count > 64, expiries.count > 4 * leases.count {
            let leases = self.leases
            expiries.removeAll { leases[$0.id]?.alarm != $0.time }
        }
        if checkpointAlarms.count > 64, checkpointAlarms.count > 4 * leases.count {
            let leases = self.leases
            checkpointAlarms.removeAll { leases[$0.id]?.checkpoint != $0.time }
        }
    }
}

extension MonotonicTime {
    fileprivate func advanced(seconds: Int64) -> MonotonicTime {
        advanced(milliseconds: UInt64(max(0, seconds)) * 1000)
    }
}
