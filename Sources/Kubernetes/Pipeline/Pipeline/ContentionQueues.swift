import Basics
import Objects
import Store

/// Lets the writers that lost a race for one key retry in turn instead of racing again.
final class ContentionQueues: Sendable {
    private static let waitersMax = 4096

    /// A key is present while a writer has its turn.
    private let queues = Locked<[Bytes: [CheckedContinuation<Bool, Never>]]>([:])

    /// Waits for the turn of the guard's key, and returns the key for `leave`.
    func enter(_ failed: CommitRequest.Guard) async throws(APIError) -> Bytes {
        let key: Bytes =
            switch failed {
            case .modRevision(let key, _), .createRevision(let key, _): key
            case .unchanged(let range, _): range.start
            }
        let hasTurn: Bool = await withCheckedContinuation { continuation in
            let answer: Bool? = queues.withLock { queues in
                guard let count = queues[key]?.count else {
                    queues[key] = []
                    return true
                }
                guard count < Self.waitersMax else { return false }
                queues[key]?.append(continuation)
                return nil
            }
            if let answer { continuation.resume(returning: answer) }
        }
        guard hasTurn else {
            throw .tooManyRequests("too many concurrent writes depend on \(key.readable)")
        }
        return key
    }

    func leave(_ key: Bytes) {
        let next: CheckedContinuation<Bool, Never>? = queues.withLock { queues in
            if queues[key]?.isEmpty == false { return queues[key]?.removeFirst() }
            queues[key] = nil
            return nil
        }
        next?.resume(returning: true)
    }
}
