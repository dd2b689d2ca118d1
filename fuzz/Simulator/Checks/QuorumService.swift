public import Raft

/// Whether each member of some quorum has served a write and a linearizable read.
///
/// Any quorum will do: where two majorities overlap, Raft serves only the one with the leader.
public struct QuorumService: Sendable {
    public enum Access: Sendable { case write, read }

    let start: UInt64
    private var writers: Set<UInt64> = []
    private var readers: Set<UInt64> = []

    /// Requests that were made before `start` do not count.
    public init(from start: UInt64) { self.start = start }

    /// A client has the member's answer.
    public mutating func served(_ access: Access, by member: UInt64, calledAt time: UInt64) {
        guard time >= start else { return }
        if access == .write { writers.insert(member) } else { readers.insert(member) }
    }

    func missing(at member: UInt64) -> Access? {
        !writers.contains(member) ? .write : !readers.contains(member) ? .read : nil
    }

    /// Whether the members that have served both are a quorum.
    public func isShown(by members: Membership) -> Bool {
        members.isQuorum { missing(at: $0) == nil }
    }
}
