public import Basics
import Documents
import Raft

/// The path to the violation or, without one, to the state that was tried last.
extension StateSearch {
    private var path: [(step: Step?, state: SearchState)] {
        var path: [(step: Step?, state: SearchState)] = [newest]
        while let from = path[0].step?.from {
            path.insert((origins[Int(from)], states[from]), at: 0)
        }
        return path
    }

    /// One line for each step.
    public var steps: [String] {
        path.compactMap(\.step).map { "member \($0.slot + 1) \(moves.inputs[$0.input].text)" }
    }

    /// One line for each member at the path's end.
    public var lastState: [String] {
        (0..<bounds.members).map { slot in
            let raft: Raft = moves.members[newest.state[slot]].raft
            return
                "member \(raft.id): \(Timeline.State(raft).name) in term \(raft.term), log up to "
                + "\(raft.lastTerm)/\(raft.lastIndex), committed \(raft.commitIndex); "
                + raft.membership.text { "\($0)" }
        }
    }

    /// The page of `--report`, on which a step takes the place of a second.
    public func page(_ verdict: Verdict, command: String) -> Bytes {
        var timeline = Timeline(replicas: bounds.members)
        timeline.phases = [(0, "path")]
        var now: UInt64 = 0
        for (_, state) in path {
            for slot in 0..<bounds.members {
                let raft: Raft = moves.members[state[slot]].raft
                timeline.note(Timeline.State(raft), raft, lane: slot, now: now)
            }
            timeline.note(committed: moves.histories[state.history].membership, now: now)
            now += 1_000_000
        }
        var run: JSON = [
            "command": .string(command), "settings": .string("\(bounds)"), "operations": [],
            "steps": .number(steps.count), "end": .number(now), "timeline": timeline.json,
            "path": .list(steps) { .string($0) }, "states": .number(stateCount),
        ]
        if case .unfinished = verdict { run["undecided"] = true }
        if case .broken(let violation) = verdict { run["violation"] = violation.json }
        return ReportPage.html(run)
    }
}
