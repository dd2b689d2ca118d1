import Basics
import Keyspace
import Raft

/// A write that a change of leader interrupted is proposed again, and applied once.
///
/// Each attempt can enter the log in one known term only. Terms never fall along the log, so an
/// attempt that has not been applied when an entry of a later term is, never will be. The argument
/// is in docs/internals/store/availability.md.
extension ReplicaCore {
    /// The term for which writes to this leader get an origin; nil if it would not take them.
    func originTerm(for leader: UInt64) -> UInt64? {
        announcements.heard[leader]?.contains(.takesOrigins) == true ? raft?.term : nil
    }

    /// As leader: whether a command with this origin may enter the log now.
    func takes(_ origin: CommandOrigin) -> Bool {
        raft?.role == .leader && raft?.term == origin.term
    }

    /// Before a committed entry is applied: it may be a write whose index the leader never told.
    func claim(_ entry: Entry) {
        guard entry.kind == .normal, let origin = CommandOrigin(of: entry.payload),
            origin.member == memberID, let write = asked.takeWrite(origin.number, of: origin.term)
        else { return }
        waiting.proposed(write, index: entry.index, term: entry.term)
    }

    /// Called when an entry of this term has been applied, and the writes of all earlier entries
    /// have been answered.
    func repeatWrites(before term: UInt64) {
        let lost: [PendingWrite] =
            waiting.takeProposed(before: term) + asked.takeWrites(before: term)
        guard !lost.isEmpty else { return }
        settings.metrics.proposalsRepeated.add(lost.count)
        queued.writes = lost + queued.writes
        submitWrites()
    }
}
