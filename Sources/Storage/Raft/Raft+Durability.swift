/// What the shell needs to tell whether logs make progress. Answers to heartbeats do not show it.
extension Raft {
    /// Whether a write was handed to the log, and is not durable yet.
    public var hasUnsyncedWrites: Bool { persistedNumber < writeNumber }

    /// The members that answer this leader, and have not acknowledged the entries sent to them.
    public var followersOwingEntries: [MemberProgress] {
        peers.filter {
            $0.match < log.lastIndex && ($0.state == .replicate || $0.state == .probe)
                && !isSilent($0.id)
        }
        .map { MemberProgress($0, electionTicks: configuration.electionTicksMin) }
    }

    /// Appends an empty entry and returns its index. A member that acknowledges it has synced its
    /// log after this call. Returns nil unless this is a leader that takes proposals.
    public mutating func appendSyncProbe() -> UInt64? {
        guard role == .leader, transferee == 0 else { return nil }
        appendOwn([Entry(term: term, index: log.lastIndex + 1, payload: [])])
        return log.lastIndex
    }

    /// The last entry that this leader knows to be durable at a member, which may be itself.
    public func durableIndex(of member: UInt64) -> UInt64 {
        member == id ? log.persisted : peers.first { $0.id == member }?.match ?? 0
    }
}
