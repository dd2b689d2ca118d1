import Basics
import Keyspace

/// A leader's timing of the clients' leases. All of it is empty unless `isActive`.
struct LeaseState {
    /// Only at a leader that has applied an entry of its term, and whose state is the cluster's.
    var isActive: Bool = false
    var lessor: Lessor = Lessor()
    var leadership: LeadershipProof = LeadershipProof()
    /// Keep-alives that are answered once the followers know of them, by lease. No list is empty.
    var renewals: [Int64: [PendingQuestion]] = [:]

    /// Returns the keep-alives that are not answered.
    mutating func resign() -> [PendingQuestion] {
        lessor.demote()
        isActive = false
        leadership = LeadershipProof()
        defer { renewals = [:] }
        return renewals.keys.sorted().flatMap { renewals[$0] ?? [] }
    }

    mutating func expireRenewals(_ now: MonotonicTime, _ error: StoreError) {
        for id in renewals.keys.sorted() {
            guard let waiting = renewals[id] else { continue }
            for question in waiting where question.deadline <= now {
                question.done(.failure(error))
            }
            let rest = waiting.filter { $0.deadline > now }
            renewals[id] = rest.isEmpty ? nil : rest
        }
    }

    func check() throws(BrokenInvariant) {
        try require(
            isActive || renewals.isEmpty && leadership.isEmpty && !lessor.hasRenewals,
            "no renewal or proof of leadership outlasts the leadership")
        for (id, waiting) in renewals {
            try require(
                !waiting.isEmpty && waiting.allSatisfy { $0.question == .leaseKeepAlive(id) },
                "a keep-alive waits for its own lease")
        }
    }
}
