import Raft

extension ReplicaCore {
    private static let shortRoundBytesMax: Int = 256 << 10

    /// Whether a new read would only wait for the confirmation that is under way, so that it needs
    /// no round before the next input or `nextRound`.
    public var gathersReads: Bool { raft?.isConfirmingReads == true }

    /// Whether a round with these inputs is expected to take little time and to wait for no file,
    /// so that a thread which has other duties may run it.
    public func isShort(_ inputs: [ReplicaInput]) -> Bool {
        var bytes: Int = 0
        for input in inputs {
            switch input {
            case .read, .question, .peerAnswers, .persisted: break
            case .write(let write): bytes += write.payload.count
            case .messages(let messages):
                for message in messages { bytes += message.entryBytes }
            case .peerRequests(_, let requests, _):
                for case .propose(let payload) in requests.lazy.map(\.body) {
                    bytes += payload.count
                }
            default: return false
            }
        }
        return !hasMore && bytes <= Self.shortRoundBytesMax
    }
}
