import Basics
import Documents
import Glibc
import Simulator

/// Many seeds in worker processes, and one verdict.
struct Campaign {
    struct Failure {
        var seed: UInt64
        var code: Int32
        var text: String

        var isLostWrite: Bool { text.hasPrefix("correctness: lost write") }
    }

    let first: UInt64
    let count: UInt64
    let minutes: UInt64?
    let processes: Int
    /// For every worker.
    var arguments: [String] = []
    /// Whether nothing was left out of the seeds: then what can happen has to.
    var isWhole = false
    /// Then a seed has to fail.
    var hasPlantedBug: Bool = false
    var showsProgress: Bool = false
    /// Seeds that one process runs.
    var seedsPerProcess: UInt64 = 25

    private var reports: [(seed: UInt64, report: Report)] = []
    private(set) var failure: Failure?

    init(first: UInt64, count: UInt64, minutes: UInt64?, processes: Int) {
        self.first = first
        self.count = count
        self.minutes = minutes
        self.processes = processes
    }

    /// Runs all seeds, or until the time is up, or until one fails. Returns the milliseconds.
    mutating func run() -> UInt64 {
        ScratchDirectory.removeOrphans(prefix: Worker.scratchPrefix)
        let start = MonotonicTime.now()
        var next = first
        var running: [WorkerProcess] = []
        while true {
            let elapsed = MonotonicTime.now().milliseconds(since: start)
            while running.count < processes, failure == nil, isMoreDue(next, elapsed) {
                let size = min(seedsPerProcess, end - next)
                guard
                    let worker = WorkerProcess(
                        first: next, count: size, arguments: arguments,
                        echoes: arguments.contains("--trace"))
                else {
                    failure = Failure(
                        seed: next, code: ExitCode.crash.rawValue,
                        text: "crash: cannot start a worker process: errno \(errno)")
                    break
                }
                running.append(worker)
                next += size
            }
            if running.isEmpty { break }
            if showsProgress {
                let ended: Int = running.reduce(reports.count) { $0 + $1.seedsEnded }
                ProgressLine.show(progress(UInt64(ended), elapsed))
            }
            for worker in Self.readable(running) where !worker.read() {
                running.removeAll { $0 === worker }
                take(worker)
            }
            // The verdict names the lowest seed that fails, which these cannot change.
            for worker in running where worker.seeds.lowerBound > failure?.seed ?? .max {
                running.removeAll { $0 === worker }
                worker.cancel()
            }
        }
        if showsProgress { ProgressLine.clear() }
        return MonotonicTime.now().milliseconds(since: start)
    }

    /// The first seed that is not run.
    private var end: UInt64 { minutes == nil ? first + count : .max }

    private func isMoreDue(_ next: UInt64, _ elapsed: UInt64) -> Bool {
        next < end && elapsed / 60_000 < minutes ?? .max
    }

    private func progress(_ ended: UInt64, _ elapsed: UInt64) -> String {
        if let failure { return "seed \(failure.seed) failed; waiting for the other workers" }
        let time: String = "\(elapsed / 1000) s"
        if let minutes { return "\(ended) seeds, \(time) of \(minutes) min" }
        let text: String = "\(ended) of \(count) seeds, \(time)"
        guard ended > 0 else { return text }
        return text + ", about \((count - ended).saturatingMultiply(elapsed) / ended / 1000) s left"
    }

    private mutating func take(_ worker: WorkerProcess) {
        let code = worker.wait()
        for (seed, text) in worker.results {
            if let report = Report(line: text) {
                reports.append((seed, report))
            } else if failure.map({ seed < $0.seed }) ?? true {
                failure = Failure(
                    seed: seed, code: code == 0 ? ExitCode.crash.rawValue : code,
                    text: text.isEmpty ? "crash" : String(text))
            }
        }
    }

    /// Waits until one of the workers printed something or ended, for a second at most.
    private static func readable(_ workers: [WorkerProcess]) -> [WorkerProcess] {
        var polls = workers.map { pollfd(fd: $0.output, events: Int16(POLLIN), revents: 0) }
        guard unsafe poll(&polls, nfds_t(polls.count), 1_000) > 0 else { return [] }
        return zip(workers, polls).filter { $0.1.revents != 0 }.map(\.0)
    }

    private func printFigures(_ sum: Report, milliseconds: UInt64) {
        for line in sum.coverage.table { print(line) }
        print("\(sum.faultSteps * 100 / max(1, sum.steps))% of the steps ran under faults")
        let elapsed = max(1, milliseconds)
        print(
            "\(sum.operations) client operations, \(sum.undecided) histories undecided; "
                + "\(elapsed / 1000) s, \(UInt64(reports.count) * 1000 / elapsed) seeds/s; "
                + sum.speed)
    }

    /// Prints the figures.
    func judge(milliseconds: UInt64) -> Verdict {
        let sorted = reports.sorted { $0.seed < $1.seed }
        var sum = Report()
        for (_, report) in sorted { sum.add(report) }
        if !sorted.isEmpty { printFigures(sum, milliseconds: milliseconds) }
        var verdict: Verdict = verdict(of: sum)
        verdict.details["firstSeed"] = .string("\(first)")
        verdict.details["passedSeeds"] = .integer(Int64(reports.count))
        if let failure {
            verdict.details["failedSeed"] = .string("\(failure.seed)")
        } else {
            verdict.details["traceHash"] = .string(TraceHash.text(sum.hash))
        }
        return verdict
    }

    private func verdict(of sum: Report) -> Verdict {
        if let failure {
            return Verdict(code: failure.code, "seed \(failure.seed) broke \(failure.text)")
        }
        for line in sum.coverage.milestones.lines() { print(line) }
        let mustHaveAll = isWhole && reports.count >= Coverage.seedsForAll
        var missing: [String] = mustHaveAll ? sum.coverage.missing : []
        if hasPlantedBug { missing.append("the planted bug never happened") }
        guard missing.isEmpty else {
            return Verdict(
                .uncovered,
                "\(reports.count) seeds from \(first) are good, but prove too little: "
                    + missing.joined(separator: ", "))
        }
        return Verdict(
            .ok,
            "\(reports.count) seeds from \(first): ok, \(sum.steps) steps, trace hash "
                + TraceHash.text(sum.hash))
    }
}
