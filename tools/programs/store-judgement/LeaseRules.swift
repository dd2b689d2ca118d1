import Simulator
import Store

/// Leases by the simulator's oracle, with the clients' clock.
///
/// Nobody sees a lease end, but as soon as anybody has heard of the revision of its end, it has
/// ended; so a time that is too early is too early for sure.
struct LeaseRules {
    private enum Step {
        case granted(Int64, seconds: Int64)
        case revoking(Int64)
        case renewed(Int64, called: UInt64)
        case ended(Int64)
        /// The leader said by `now` what time it knows of.
        case known(Int64, seconds: Int64, now: UInt64)

        var id: Int64 {
            switch self {
            case .granted(let id, _), .revoking(let id), .renewed(let id, _), .ended(let id),
                .known(let id, _, _):
                id
            }
        }

        /// Which comes first at the same time.
        var rank: Int {
            switch self {
            case .granted: 0
            case .revoking: 1
            case .renewed: 2
            case .ended: 3
            case .known: 4
            }
        }
    }

    /// For less than an election timeout after a quorum has confirmed it, a leader says what it
    /// knows of leases, though a successor may have been elected at once and renewed them. So what
    /// was renewed that shortly before a question need not be known.
    private static let confirmedMicroseconds: UInt64 = 300_000

    private let operations: [LoadOperation]
    private let uses: [(id: Int64, operation: LoadOperation)]
    /// Seconds by lease.
    private var granted: [Int64: Int64] = [:]
    private var steps: [(at: UInt64, step: Step)] = []
    /// When a client first called for the end of a lease.
    private var revoked: [Int64: UInt64] = [:]
    /// Which answer was the first to say that a lease is gone.
    private var gone: [Int64: LoadOperation] = [:]

    init(_ history: StoreHistory, _ replay: Replay) {
        operations = history.operations
        uses = replay.leaseUses
        for operation in operations { add(operation) }
        let sightings = Self.sightings(history)
        for (id, revision) in replay.leaseEnds {
            let seen = sightings.filter { $0.revision >= revision }.map(\.microseconds)
            if let first = seen.min() { steps.append((at: first, step: .ended(id))) }
        }
        steps.sort { ($0.at, $0.step.rank) < ($1.at, $1.step.rank) }
    }

    /// When anybody heard of a revision.
    private static func sightings(
        _ history: StoreHistory
    ) -> [(revision: Int64, microseconds: UInt64)] {
        var sightings: [(revision: Int64, microseconds: UInt64)] = []
        for operation in history.operations {
            guard let revision = operation.revision else { continue }
            sightings.append((revision, operation.returned.microseconds))
        }
        for sighting in history.watchers.joined() {
            sightings.append((sighting.batch.revision, sighting.microseconds))
        }
        return sightings
    }

    private mutating func add(_ operation: LoadOperation) {
        let called = operation.called.microseconds
        let returned = operation.returned.microseconds
        let confirmed = called - min(called, Self.confirmedMicroseconds)
        switch (operation.call, operation.answer) {
        case (.grant(let id, let seconds), _):
            // Even if nobody heard of it: if it was granted, then after the call.
            granted[id] = seconds
            steps.append((at: called, step: .granted(id, seconds: seconds)))
        case (.keepAlive(let id), .lease):
            steps.append((at: returned, step: .renewed(id, called: called)))
        case (.keepAlive(let id), .refused), (.timeToLive(let id), .refused):
            steps.append((at: confirmed, step: .known(id, seconds: 0, now: returned)))
        case (.timeToLive(let id), .lease(let status)):
            let seconds = status.remainingTTLSeconds
            steps.append((at: confirmed, step: .known(id, seconds: seconds, now: returned)))
        case (.revoke(let id), let answer):
            steps.append((at: called, step: .revoking(id)))
            revoked[id] = min(revoked[id] ?? .max, called)
            if case .unknown = answer { return }
            noteGone(id, operation)
        case (.write, .refused(let error)) where error != .outOfService:
            guard let id = operation.lease else { return }
            steps.append((at: returned, step: .ended(id)))
            noteGone(id, operation)
        default: break
        }
    }

    private mutating func noteGone(_ id: Int64, _ operation: LoadOperation) {
        if let first = gone[id], first.returned.position < operation.returned.position { return }
        gone[id] = operation
    }

    func check() throws(Violation) {
        var oracle = LeaseOracle(driftPerMille: 0)
        for (at, step) in steps where !isExplained(step) {
            do throws(Violation) { try Self.tell(&oracle, step, at) } catch {
                throw .correctness("\(error.message): \(story(of: step.id))")
            }
        }
        for operation in operations { try checkAnswer(operation) }
        for (id, operation) in uses { try checkThere(id, operation) }
    }

    /// A question on its way while a client revoked the lease may have come after that, though its
    /// place among the steps is before.
    private func isExplained(_ step: Step) -> Bool {
        guard case .known(let id, _, let now) = step, let revoked = revoked[id] else {
            return false
        }
        return revoked <= now
    }

    private static func tell(
        _ oracle: inout LeaseOracle, _ step: Step, _ at: UInt64
    ) throws(Violation) {
        switch step {
        case .granted(let id, let seconds):
            oracle.granted(id, seconds: seconds, called: at, now: at)
        case .revoking(let id): oracle.revoking(id)
        case .renewed(let id, let called): try oracle.renewed(id, called: called, now: at)
        case .ended(let id): try oracle.ended(id, now: at)
        case .known(let id, let seconds, let now): try oracle.check(id, known: seconds, now: now)
        }
    }

    /// What was asked about a lease and answered, with times since its grant.
    private func story(of id: Int64) -> String {
        let about = operations.filter { $0.lease == id || $0.call.lease == id }
        let start = about.first?.called.microseconds ?? 0
        func milliseconds(_ moment: LoadOperation.Moment) -> String {
            moment.position == .max
                ? "never" : "\((Int64(moment.microseconds) - Int64(start)) / 1000)"
        }
        return about.map { operation in
            let answer =
                switch operation.answer {
                case .lease(let status): "\(status.remainingTTLSeconds) s"
                case .refused(let error): error.message
                case .unknown: "unknown"
                case .digest, .revision, .watched: "done"
                }
            return "\(operation.name), from \(milliseconds(operation.called)) ms to"
                + " \(milliseconds(operation.returned)) ms: \(answer)"
        }.joined(separator: "; ")
    }

    private func checkAnswer(_ operation: LoadOperation) throws(Violation) {
        guard case .lease(let status) = operation.answer else { return }
        switch operation.call {
        case .grant(let id, let seconds):
            guard status.id == id, status.grantedTTLSeconds == seconds else {
                throw .correctness(
                    "\(operation.name) got \(status.grantedTTLSeconds) s for \(status.id)")
            }
        case .keepAlive(let id), .timeToLive(let id):
            // A new leader gives two election timeouts on top, and seconds are rounded up.
            guard let seconds = granted[id], status.grantedTTLSeconds == seconds,
                (0...seconds + 1).contains(status.remainingTTLSeconds)
            else {
                throw .correctness(
                    "\(operation.name) got \(status.remainingTTLSeconds) s of "
                        + "\(status.grantedTTLSeconds) s")
            }
            try checkThere(id, operation)
        case .write, .read, .reads, .compact, .revoke, .watch: break
        }
    }

    /// A lease that is gone does not come back.
    private func checkThere(
        _ id: Int64, _ operation: LoadOperation
    ) throws(Violation) {
        guard let before = gone[id],
            before.returned.position < operation.called.position
        else { return }
        throw .correctness(
            "\(operation.name) found lease \(id), but \(before.name) had ended or missed it "
                + "before")
    }
}
