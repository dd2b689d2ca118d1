public import Basics
import Keyspace

/// What was sent to the leader and is not answered yet.
public struct AskedRequests {
    public enum What {
        case write(PendingWrite)
        case question(PendingQuestion)
    }

    private struct Asked {
        var leader: UInt64
        var what: What
        /// Set once another leader is known.
        var orphanedUntil: MonotonicTime?
        /// Set for a write with an origin, whose fate the log will show without an answer.
        var term: UInt64?
    }

    private var nextNumber: UInt64
    private var asked: [UInt64: Asked] = [:]

    var count: Int { asked.count }

    /// - Parameter start: When this process began. Numbers rise from there, because the leader may
    ///   have questions of an earlier process of this replica still before it, and answers them
    ///   to this one: those numbers must not be ours.
    public init(start: MonotonicTime) {
        nextNumber = start.nanoseconds
    }

    /// - Parameter term: that of the write's origin, if it is sent with one.
    public mutating func add(_ what: What, to leader: UInt64, term: UInt64? = nil) -> UInt64 {
        defer { nextNumber += 1 }
        asked[nextNumber] = Asked(leader: leader, what: what, term: term)
        return nextNumber
    }

    /// Whom it was sent to, and what; nil if nobody waits for the answer any more.
    public mutating func take(_ number: UInt64) -> (leader: UInt64, what: What)? {
        asked.removeValue(forKey: number).map { ($0.leader, $0.what) }
    }

    /// The write that was sent with this origin.
    mutating func takeWrite(_ number: UInt64, of term: UInt64) -> PendingWrite? {
        guard asked[number]?.term == term, case .write(let write)? = take(number)?.what else {
            return nil
        }
        return write
    }

    /// The writes whose origins name an earlier term, oldest first.
    mutating func takeWrites(before term: UInt64) -> [PendingWrite] {
        var writes: [PendingWrite] = []
        for number in asked.filter({ ($0.value.term ?? term) < term }).keys.sorted() {
            if case .write(let write)? = take(number)?.what { writes.append(write) }
        }
        return writes
    }

    /// That member will not answer. Whether it did what was asked is unknown: writes without an
    /// origin fail, questions that do no harm twice are asked again.
    mutating func fail(to leader: UInt64, held: inout [PendingQuestion]) {
        let open = asked.filter { $0.value.leader == leader && $0.value.term == nil }
        for number in open.keys.sorted() {
            switch asked.removeValue(forKey: number)?.what {
            case .question(let question) where question.question.isRepeatable:
                held.append(question)
            case let what: what?.fail(.leaderChanged)
            }
        }
    }

    /// There is another leader. The old one says what became of what it was asked, if it still can:
    /// it is given a moment. Questions that do no harm twice are asked again at once.
    mutating func orphan(
        exceptTo leader: UInt64, until end: MonotonicTime, held: inout [PendingQuestion]
    ) {
        let open = asked.filter { $0.value.leader != leader && $0.value.term == nil }
        for number in open.keys.sorted() {
            if case .question(let question) = asked[number]?.what, question.question.isRepeatable {
                asked[number] = nil
                held.append(question)
            } else if asked[number]?.orphanedUntil == nil {
                asked[number]?.orphanedUntil = end
            }
        }
    }

    mutating func expire(_ now: MonotonicTime) {
        let late = asked.filter { ($0.value.orphanedUntil ?? $0.value.what.deadline) <= now }
        for number in late.keys.sorted() {
            guard let asked = asked.removeValue(forKey: number) else { continue }
            asked.what.fail(asked.orphanedUntil == nil ? .timeout : .leaderChanged)
        }
    }

    var isEmpty: Bool { asked.isEmpty }

    func check(appliedTerm: UInt64) throws(BrokenInvariant) {
        for request in asked.values {
            guard let term = request.term else { continue }
            try require(term >= appliedTerm, "a write of a term that has ended is repeated")
            try require(request.orphanedUntil == nil, "a write with an origin outlasts its leader")
        }
    }

    mutating func failAll(_ error: StoreError) {
        for number in asked.keys.sorted() {
            asked.removeValue(forKey: number)?.what.fail(error)
        }
    }
}

extension AskedRequests.What {
    var deadline: MonotonicTime {
        switch self {
        case .write(let write): write.deadline
        case .question(let question): question.deadline
        }
    }

    func fail(_ error: StoreError) {
        switch self {
        case .write(let write): write.done(.failure(error))
        case .question(let question): question.done(.failure(error))
        }
    }
}
