public import Basics
import Documents
import Raft

extension SearchPath {
    /// The page of `--report`, on which a step takes the place of a second.
    ///
    /// - Parameter coverage: lines that say what the search has reached.
    public func page(command: String, coverage: [String]) -> Bytes {
        var timeline = Timeline(replicas: bounds.members)
        for (number, state) in states.enumerated() {
            for (slot, member) in state.members.enumerated() {
                timeline.note(
                    Timeline.State(member.raft), member.raft, lane: slot, now: Self.time(number))
            }
            timeline.note(committed: state.history.membership, now: Self.time(number))
        }
        timeline.phases = [(0, "within the bounds")]
        if let (step, ids) = isolation {
            let names: String = ids.map { "\($0)" }.joined(separator: ", ")
            timeline.phases.append(
                (
                    Self.time(step) + Self.time(1) / 2,
                    "the quorum of members \(names) goes on by itself"
                ))
        }
        var run: JSON = [
            "command": .string(command), "settings": .string("\(bounds)"), "operations": [],
        ]
        run["coverage"] = .list(coverage) { .string($0) }
        run["steps"] = .number(taken.count)
        run["end"] = .number(Self.time(states.count))
        run["states"] = .number(stateCount)
        run["timeline"] = timeline.json
        run["path"] = .list(steps) { .string($0) }
        run["messages"] = .array(arrows)
        run["marks"] = .array(marks)
        run["stalls"] = .list(states) { state in .list(state.members) { .bool($0.isStalled) } }
        if case .unfinished = verdict { run["undecided"] = true }
        if case .broken(let violation) = verdict { run["violation"] = violation.json }
        return ReportPage.html(run)
    }

    private static func time(_ step: Int) -> UInt64 { UInt64(step) * 1_000_000 }

    /// One for each arrival, and one without an `end` for each message that never arrives.
    private var arrows: [JSON] {
        flights.flatMap { flight -> [JSON] in
            let message: Message = flight.message
            let arrow: JSON = [
                "from": .number(message.from), "to": .number(message.to),
                "time": .number(Self.time(flight.sent)), "text": .string(message.body.text),
            ]
            guard !flight.arrivals.isEmpty else { return [arrow] }
            return flight.arrivals.map { step in
                var arrived: JSON = arrow
                arrived["end"] = .number(Self.time(step))
                return arrived
            }
        }
    }

    /// One for each step, with a short name for what happens in it.
    private var marks: [JSON] {
        taken.map { step -> JSON in
            let text: String = step.input.message?.body.text ?? "\(step.input)"
            return [
                "member": .number(step.slot + 1),
                "name": .string(String(text.prefix(while: \.isLetter))),
                "acknowledged": .list(step.acknowledged) { .string($0.name) },
            ]
        }
    }
}
