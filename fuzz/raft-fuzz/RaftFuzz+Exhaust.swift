import ArgumentParser
import Basics
import Simulator

extension RaftFuzz {
    /// Runs `--exhaust`. The last line is the verdict.
    func runSearch(_ settings: Worker.Settings) throws -> ExitCode {
        let search: StateSearch
        do throws(Steering.Refusal) {
            search = StateSearch(
                try SearchBounds(bounds.joined(separator: ",")), hasPlantedBug: plantBug)
        } catch {
            throw ValidationError(error.description)
        }
        let files = try SeedFiles(report: report, history: nil)
        announce("bounds: \(search.bounds)")
        let start: MonotonicTime = .now()
        var seconds: UInt64 { MonotonicTime.now().milliseconds(since: start) / 1000 }
        var figures: String { "\(search.stateCount) states, depth \(search.depth), \(seconds) s" }
        let verdict: StateSearch.Verdict = search.run {
            ProgressLine.show(figures)
            return seconds / 60 < minutes ?? .max
        }
        ProgressLine.clear()
        var code: ExitCode = .ok
        let words: [String] = ["raft-fuzz --exhaust --bounds \(search.bounds)"] + settings.arguments
        do {
            try files.write { search.page(verdict, command: words.joined(separator: " ")) }
        } catch {
            complain("Error: \(error)")
            code = .unwritten
        }
        switch verdict {
        case .finished:
            print("\(figures): finished, ok")
            return code
        case .unfinished:
            print("\(figures): not finished, no violation so far")
            return .uncovered
        case .broken(let violation):
            print("the shortest path, after member 1 was elected in term 1:")
            for (number, step) in zip(1..., search.steps) { print("  \(number). \(step)") }
            for line in search.lastState { print(line) }
            print("\(figures): broke \(violation)")
            return ExitCode(violation.kind)
        }
    }
}
