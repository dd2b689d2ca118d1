import Basics
import Raft
import ReplicaCore

/// Who runs a core's next round, as `CoreRunner` decides it.
enum CoreTurn {
    /// The replica's thread, which runs whole rounds.
    case thread
    /// The peers' event loop if an input wakes it, or the thread when a round is due.
    case resting(gathersReads: Bool)
    /// The event loop, which has run so many brief rounds in a row.
    case loop(rounds: Int)
    /// The thread, which is being woken to end an interrupted round. Inputs wait for the next one.
    case resuming
}

/// The rounds of a core, and the inputs that bring them about.
extension Simulation {
    private static let loopRoundsMax: Int = 4

    /// Wakes the core at a time; an earlier wake-up stays.
    func scheduleRound(_ replica: SimulatedReplica, at time: UInt64) {
        guard let process = replica.process else { return }
        if case .resuming = process.turn { return }
        replica.roundAt = min(replica.roundAt, time)
    }

    func tell(_ replica: SimulatedReplica, _ input: ReplicaInput) {
        guard let process = replica.process else { return }
        process.inbox.append(input)
        // As `PeerAcceptor` has it: the next tick is soon enough for these.
        if case .messages(let messages) = input,
            messages.allSatisfy({ if case .heartbeatResponse(0) = $0.body { true } else { false } })
        {
            return
        }
        if case .resting(let gathersReads) = process.turn {
            if gathersReads, case .read = input {
                return coverage.noteReached(.gatheredRead, times: 1)
            }
            process.turn = .loop(rounds: 0)
        }
        scheduleRound(replica, at: now + 5 + below(40))
    }

    /// Runs a whole round, a brief one, or the rest of an interrupted one.
    func advance(_ replica: SimulatedReplica, _ process: SimulatedProcess) throws(ReplicaFailure) {
        if case .resuming = process.turn {
            process.turn = .thread
            trace("\(replica.number) resumes its round")
            return try process.core.resume()
        }
        let inputs: [ReplicaInput] = process.inbox
        process.inbox = []
        for case .messages(let messages) in inputs {
            process.environment.serviceLimit.reset()
            for message in messages {
                process.environment.confirmation.note(message, isSent: false)
            }
        }
        var isBrief: Bool = false
        if case .loop(let rounds) = process.turn, rounds < Self.loopRoundsMax,
            process.core.isShort(inputs)
        {
            (process.turn, isBrief) = (.loop(rounds: rounds + 1), true)
        } else {
            process.turn = .thread
        }
        try process.core.step(inputs, now: replica.clock.time(at: now), isBrief: isBrief)
    }

    /// Decides who runs the core next, and when.
    func passTurn(_ replica: SimulatedReplica, _ process: SimulatedProcess) throws(Violation) {
        let core: ReplicaCore = process.core
        guard !core.isInterrupted else {
            trace("\(replica.number) interrupts its round")
            coverage.noteReached(.interruptedRound, times: 1)
            process.turn = .resuming
            // On a busy machine the thread wakes late enough for syncs, answers and faults.
            replica.roundAt = now + 5 + below(chance(per10000: 1_000) ? 20_000 : 300)
            return
        }
        scheduleRound(replica, at: max(replica.clock.world(of: core.nextRound), now + 1))
        guard process.inbox.isEmpty else { return scheduleRound(replica, at: now + 5) }
        guard !core.hasMore, !process.environment.links.isEmpty else { return }
        process.turn = .resting(gathersReads: core.gathersReads)
        if case .resting(gathersReads: true) = process.turn, let members = process.membership {
            try process.environment.confirmation.checkGathering(
                replica.number, term: process.environment.status.term, members)
        }
    }
}
