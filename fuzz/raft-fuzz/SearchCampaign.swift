import Basics
import Documents
import Glibc
import Simulator

/// The searches of `--exhaust`, one scope after the other, and one verdict.
struct SearchCampaign {
    let scopes: [SearchBounds]
    let minutes: UInt64?
    let settings: Worker.Settings
    let calls: RaftCalls
    let files: SeedFiles
    private let start: MonotonicTime = .now()
    private let parent: pid_t = getppid()

    /// Stops at the first scope that does not finish. Returns the exit code.
    func run() -> Int32 {
        var options = SearchOptions()
        options.hasPlantedBug = settings.hasPlantedBug
        options.callRaft = { [calls] in calls.make($0) }
        var (states, depth, reached) = (0, 0, Milestones())
        for (number, bounds) in zip(1..., scopes) {
            say("bounds: \(bounds)")
            let (search, begun) = (StateSearch(bounds, options), MonotonicTime.now())
            var own: String { figures(search.stateCount, search.depth, since: begun) }
            let verdict: StateSearch.Verdict = search.run {
                // Whoever has ended the parent meant to end the search.
                if getppid() != parent { exit(ExitCode.uncovered.rawValue) }
                ProgressLine.show(own)
                return calls.isRepeating || seconds(since: start) / 60 < minutes ?? .max
            }
            ProgressLine.clear()
            (states, depth) = (states + search.stateCount, max(depth, search.depth))
            reached.formUnion(search.reached)
            if case .finished = verdict, scopes.count > 1 {
                say("  \(own); covered: \(search.reached)")
                if number < scopes.count { continue }
            }
            let isWritten: Bool = writeReport(search, verdict)
            var judged: Verdict = judge(
                search, verdict, reached, figures(states, depth, since: start))
            judged.details["states"] = .integer(Int64(states))
            return files.conclude(judged, hasWrittenAll: isWritten)
        }
        preconditionFailure("there is at least one scope")
    }

    private func judge(
        _ search: StateSearch, _ verdict: StateSearch.Verdict, _ reached: Milestones,
        _ figures: String
    ) -> Verdict {
        let allowed: Milestones = scopes.count > 1 ? .all : search.bounds.allowed
        let coverage: [String] = reached.lines(allowed: allowed)
        switch verdict {
        case .broken(let violation):
            for line in search.path(to: verdict).lines { print(line) }
            return Verdict(ExitCode(violation.kind), "\(figures): broke \(violation)")
        case .unfinished:
            if search.isFull {
                RaftFuzz.complain(
                    "To search further, raise the bound `states`, which limits the memory.")
            }
            return Verdict(
                .uncovered,
                "\(figures): not finished, no violation so far; " + coverage.joined(separator: "; ")
            )
        case .finished:
            for line in coverage { print(line) }
        }
        if settings.hasPlantedBug {
            return Verdict(
                .uncovered,
                "\(figures): finished, but the planted bug cannot happen within these bounds; "
                    + "it loses a write with voters=3,entries=1,stalls=1,crashes=1")
        }
        let missed: Milestones = allowed.subtracting(reached)
        if missed.contains(Milestones(.secondLeader)), search.bounds.starvesElections {
            RaftFuzz.complain("An election among four or five voters needs messages=2.")
        }
        // The default scopes promise every milestone. Chosen bounds promise nothing.
        let passes: Bool = missed.isEmpty || scopes.count == 1
        let gap: String = missed.isEmpty ? "" : ", but never reached \(missed)"
        return Verdict(
            passes ? .ok : .uncovered, "\(figures): finished\(passes ? ", ok" : "")\(gap)")
    }

    private func writeReport(_ search: StateSearch, _ verdict: StateSearch.Verdict) -> Bool {
        let words: [String] = ["raft-fuzz --exhaust --bounds \(search.bounds)"] + settings.arguments
        var coverage: [String] = search.reached.lines(allowed: search.bounds.allowed)
        if case .broken = verdict { coverage = [] }
        do {
            try files.write {
                search.path(to: verdict).page(
                    command: words.joined(separator: " "), coverage: coverage)
            }
            return true
        } catch {
            RaftFuzz.complain("Error: \(error)")
            return false
        }
    }

    private func say(_ line: String) {
        if !calls.isRepeating { RaftFuzz.announce(line) }
    }

    private func seconds(since time: MonotonicTime) -> UInt64 {
        MonotonicTime.now().milliseconds(since: time) / 1000
    }

    private func figures(_ states: Int, _ depth: Int, since time: MonotonicTime) -> String {
        "\(states) states, depth \(depth), \(seconds(since: time)) s"
    }
}
