import Basics
import Keyspace

/// Somebody waits for another leader.
struct PendingTransfer {
    let deadline: MonotonicTime
    let done: @Sendable (Result<Int64, StoreError>) -> Void
}

/// When this replica, as leader, next hands over to a member with a higher priority.
struct LeaderPreference {
    /// The member that has been the best choice, and for how many ticks.
    var candidate: UInt64 = 0
    var steadyTicks: UInt64 = 0
    /// What was committed at the last tick: a member that has this much keeps up.
    var committed: UInt64 = 0
    /// The last attempt, and the pause after it.
    var triedAtTick: UInt64 = 0
    var pauseTicks: UInt64 = 0
}

/// Leadership on its way to another member: on request, by priority, or before a stop.
struct Handover {
    /// Empty while another member is known to lead.
    var transfers: [PendingTransfer] = []
    var preference: LeaderPreference = LeaderPreference()
    /// A leader that shall stop waits until then for its successor.
    var stopDeadline: MonotonicTime?
    /// Once set, it stays set.
    var isStopping: Bool = false
    /// The newest leader that was known, for the metrics; 0 before the first.
    var lastLeader: UInt64 = 0

    mutating func endTransfers(_ result: Result<Int64, StoreError>) {
        for transfer in transfers { transfer.done(result) }
        transfers = []
    }

    func check(ticks: UInt64, committed: UInt64) throws(BrokenInvariant) {
        try require(preference.triedAtTick <= ticks, "no transfer was tried at a future tick")
        try require(
            preference.committed <= committed, "a successor needs no more than is committed")
    }
}
