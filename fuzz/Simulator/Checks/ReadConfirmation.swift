public import Raft

/// A replica's newest request to confirm its leadership, as its messages show it.
///
/// Reads may gather without waking the replica only while answers are due that will wake it.
public struct ReadConfirmation: Sendable {
    private var asked: (term: UInt64, number: UInt64) = (0, 0)
    private var confirmers: [UInt64] = []

    public init() {}

    /// Takes a message that the replica has sent or taken in.
    public mutating func note(_ message: Message, isSent: Bool) {
        switch message.body {
        case .heartbeat(_, let number) where isSent && number > 0 && (message.term, number) > asked:
            (asked, confirmers) = ((message.term, number), [message.from])
        case .heartbeatResponse(let number) where !isSent && (message.term, number) == asked:
            confirmers.append(message.from)
        default: break
        }
    }

    /// Throws unless the replica has asked in this term, and a quorum has yet to answer.
    public func checkGathering(
        _ replica: Int, term: UInt64, _ members: Membership
    ) throws(Violation) {
        guard asked.term != term || members.isQuorum(confirmers.contains) else { return }
        throw .correctness("replica \(replica) lets reads wait, with no confirmation under way")
    }
}
