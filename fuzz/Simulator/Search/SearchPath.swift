import Raft

/// A path of the search, played again on whole members so that it can be told and drawn.
public struct SearchPath {
    struct Step {
        var slot: Int
        var input: SearchInput
        /// The message has arrived before.
        var isDuplicate: Bool = false
        /// The writes that the member acknowledges to clients, and the entries that a crash takes.
        var acknowledged: [Entry] = []
        var lost: [Entry] = []
    }

    struct Flight {
        var message: Message
        /// The numbers of steps, from 1 on.
        var sent: Int
        var arrivals: [Int] = []
    }

    let bounds: SearchBounds
    let verdict: StateSearch.Verdict
    let stateCount: Int
    private let hasStarted: Bool
    private(set) var taken: [Step] = []
    private(set) var flights: [Flight] = []
    /// Before the first step, and after each.
    private(set) var states: [(members: [SearchMember], history: SearchHistory)]
    /// After this many steps, only these members are connected.
    private(set) var isolation: (step: Int, ids: [Int])?

    init(_ pass: SearchPass, _ verdict: StateSearch.Verdict) {
        let moves: SearchMoves = pass.moves
        (bounds, self.verdict) = (moves.bounds, verdict)
        (stateCount, hasStarted) = (pass.stateCount, pass.hasStarted)
        let members: [SearchMember] = (0..<moves.bounds.members).map {
            moves.members[pass.start[$0]]
        }
        states = [(members, moves.histories[pass.start.history])]
        var steps: [SearchStep] = pass.path
        let kind: Violation.Kind? =
            if case .broken(let violation) = verdict { violation.kind } else { nil }
        if let (group, count) = pass.isolation {
            isolation = (steps.count - count, bounds.ids(in: group))
            // Elections that never succeed have no step at which they fail.
            if kind == .liveness { steps.removeLast(count) }
        }
        for (number, step) in zip(1..., steps) {
            play(
                Step(slot: step.slot, input: moves.inputs[step.input]), moves.options,
                crashes: kind == .crash && number == steps.count)
        }
    }

    /// One line for each step.
    public var steps: [String] {
        taken.map { step in
            var text: String = "member \(step.slot + 1) \(step.input.text)"
            if step.isDuplicate { text += " (a duplicate)" }
            if !step.lost.isEmpty {
                text += " without " + step.lost.map(\.name).joined(separator: " ")
            }
            for write in step.acknowledged {
                text += ", and acknowledges \(write.name) to its client"
            }
            return text
        }
    }

    /// The numbered steps under a heading, and then one line for each member at the path's end.
    public var lines: [String] {
        var lines: [String] = zip(1..., steps).map { "  \($0). \($1)" }
        if let (step, ids) = isolation, step < lines.count {
            let names: String = ids.map { "\($0)" }.joined(separator: ", ")
            lines.insert("then the quorum of members \(names) goes on by itself:", at: step)
        }
        for raft in states[taken.count].members.map(\.raft) {
            lines.append(
                "member \(raft.id): \(Timeline.State(raft).name) in term \(raft.term), log up to "
                    + "\(raft.lastTerm)/\(raft.lastIndex), committed \(raft.commitIndex); "
                    + raft.membership.text { "\($0)" })
        }
        let heading: String =
            hasStarted
            ? "the shortest path, after member 1 was elected in term 1:" : "the first election:"
        return [heading] + lines
    }

    private mutating func play(_ planned: Step, _ options: SearchOptions, crashes: Bool) {
        var step: Step = planned
        var (members, history) = states[taken.count]
        let before: SearchMember = members[step.slot]
        if let message = step.input.message {
            let flight: Int = flight(of: message, to: before)
            step.input = .message(flights[flight].message)
            step.isDuplicate = !flights[flight].arrivals.isEmpty
            flights[flight].arrivals.append(taken.count + 1)
        }
        if step.input == .crash {
            step.lost = before.written.entries.filter { !before.durable.entries.contains($0) }
        }
        if !crashes {
            for message in members[step.slot].take(step.input, options).sent {
                flights.append(Flight(message: message, sent: taken.count + 1))
            }
            let known: [SearchHistory.Commit] = history.commits
            // The verdict has the violation that this may throw.
            try? history.observe(members[step.slot], seeksLostWrite: options.seeksLostWrite)
            step.acknowledged = history.commits.filter { $0.isAcknowledged && !known.contains($0) }
                .map(\.entry)
        }
        taken.append(step)
        states.append((members, history))
    }

    /// Finds the sending of a message, or of a stale one that it stands in for.
    private func flight(of message: Message, to receiver: SearchMember) -> Int {
        let matches: [Int] = flights.indices.filter { position in
            let sent: Message = flights[position].message
            return sent == message || sent.staleStage <= receiver.stage && sent.standIn == message
        }
        guard let flight = matches.last(where: { flights[$0].arrivals.isEmpty }) ?? matches.last
        else {
            preconditionFailure("nobody on the path has sent \(message)")
        }
        return flight
    }
}
