import Keyspace
import Raft

extension ReplicaCore {
    private static let shortRoundBytesMax: Int = 256 << 10
    private static let shortRoundChangesMax: Int = 256

    /// Whether a new read would only wait for the confirmation that is under way, so that it needs
    /// no round before the next input or `nextRound`.
    public var gathersReads: Bool { raft?.isConfirmingReads == true }

    /// Whether a thread that has other duties may begin a brief round with these inputs.
    public func isShort(_ inputs: [ReplicaInput]) -> Bool {
        guard !isVersionUnsaved, hasConflict == service.isConflictNoted else { return false }
        var bytes: Int = 0
        for input in inputs {
            switch input {
            case .read, .question, .peerAnswers, .persisted, .committed: break
            case .write(let write): bytes += write.wholeBytes
            case .messages(let messages):
                for message in messages { bytes += message.entryBytes }
            case .peerRequests(_, let requests, _):
                for case .propose(let payload) in requests.lazy.map(\.body) {
                    bytes += payload.count
                }
            default: return false
            }
        }
        // Any tick may close a divergent keyspace, which waits for its threads.
        return !hasMore && divergence == nil && bytes <= Self.shortRoundBytesMax
    }

    /// A few bytes may stand for any number of keys: a range, or those of a lease. They may also
    /// stand for large values that are kept.
    static func mayTakeLong(_ entries: [Entry], _ commands: [Command?]) -> Bool {
        var (changes, omitted): (Int, Int) = (0, 0)
        for case let command? in commands {
            omitted += command.omittedBytes
            switch command.unstamped {
            case .leaseRevoke: return true
            // It may show a divergence, whose note is synced.
            case .hashReport: return true
            case .transaction(let request) where request.hasRange || request.keepsValues:
                return true
            default: changes += command.changeCount
            }
        }
        return changes > shortRoundChangesMax
            || entries.reduce(omitted) { $0 + $1.payload.count } > shortRoundBytesMax
    }
}

extension TransactionRequest {
    fileprivate var hasRange: Bool {
        compares.contains { $0.range.end != .single } || success.contains(where: \.hasRange)
            || failure.contains(where: \.hasRange)
    }
}

extension Operation {
    fileprivate var hasRange: Bool {
        switch self {
        case .put: false
        case .range(let request): request.range.end != .single
        case .deleteRange(let request): request.range.end != .single
        case .transaction(let request): request.hasRange
        }
    }
}
