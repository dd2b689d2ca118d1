import Basics

/// What a replica does about a disk that fills up.
struct SpaceWatch {
    /// How long a follower counts as behind after the last sign of it.
    static let behindMilliseconds: UInt64 = 1_000

    /// A change of the alarm is on its way.
    let isAsked = Locked(false)
    /// The log keeps nothing that only an archive needs.
    var isLow = false
    /// The disk has more room than writes can fill while the replica dozes.
    var isAmple: Bool = false
    /// How much the keyspace's buffer may hold without a hurry: it takes its room on the disk only
    /// later, and other replicas on that disk count on the same room.
    var bufferBytesMax: UInt64 = .max
    /// How much the keyspace may leave unpacked, because nobody misses that room.
    var spareBytes: Int64 = .max
    /// A command might take more room than there is, by the keys that it deletes or keeps.
    var measuresGrowth: Bool = false
    /// The room of such commands that were admitted, until about their entries are applied.
    var promised: [(bytes: Int64, until: UInt64)] = []
    var shrinkAtTick: UInt64 = 0
    /// The replica takes no part in Raft until it has space. It is out of service, and no request
    /// waits in it.
    var isAside = false
    /// The earliest time to step aside.
    var asideFrom = MonotonicTime(nanoseconds: 0)
    var remindAt = MonotonicTime(nanoseconds: 0)
    /// Another member has said that writes are refused. Only while `isAside`.
    var isProbeRefused = false
    /// Until then the replica, back for the others' sake, does not step aside from its backlog.
    var neededUntil = MonotonicTime(nanoseconds: 0)
    /// Until then the leader is taken to have committed more than it has sent.
    var behindUntil = MonotonicTime(nanoseconds: 0)
    /// The parts of a backlog that were taken and may not be applied yet, by their last entries.
    var backlog: [(index: UInt64, bytes: UInt64)] = []
    var isBacklogRefused = false

    func check(isOutOfService: Bool, hasRequests: Bool) throws(BrokenInvariant) {
        guard isAside else {
            return try require(!isProbeRefused, "only a replica that has stepped aside probes")
        }
        try require(isOutOfService, "a replica that has stepped aside is out of service")
        try require(!hasRequests, "no request waits in a replica that has stepped aside")
    }
}
