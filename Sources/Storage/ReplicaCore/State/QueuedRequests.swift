import Basics
import Keyspace

/// Requests that neither Raft nor the leader has been given yet.
struct QueuedRequests {
    /// Between rounds, only those for which this replica had no room as leader.
    var writes: [PendingWrite] = []
    /// Followers' writes for which it had no room. No batch is empty.
    var postponed: [PostponedRequests] = []
    /// Empty between rounds.
    var reads: [PendingRead] = []
    /// Tried in every round.
    var questions: [PendingQuestion] = []
    /// The leader was not ready for them: they are asked again with the next tick.
    var lateQuestions: [PendingQuestion] = []

    var isEmpty: Bool {
        writes.isEmpty && postponed.isEmpty && reads.isEmpty && questions.isEmpty
            && lateQuestions.isEmpty
    }

    mutating func expire(_ now: MonotonicTime, _ error: StoreError) {
        for write in writes where write.deadline <= now { write.done(.failure(error)) }
        writes.removeAll { $0.deadline <= now }
        for question in questions where question.deadline <= now { question.done(.failure(error)) }
        questions.removeAll { $0.deadline <= now }
    }

    mutating func failQuestions(_ error: StoreError) {
        for question in questions + lateQuestions { question.done(.failure(error)) }
        (questions, lateQuestions) = ([], [])
    }

    mutating func failAll(_ error: StoreError) {
        for write in writes { write.done(.failure(error)) }
        for read in reads { read.done(.failure(error)) }
        failQuestions(error)
        self = QueuedRequests()
    }

    func check() throws(BrokenInvariant) {
        try require(reads.isEmpty, "a read goes to Raft in the round that queues it")
        try require(
            postponed.allSatisfy { !$0.requests.isEmpty && $0.requests.allSatisfy(\.isWrite) },
            "only writes are postponed")
    }
}
