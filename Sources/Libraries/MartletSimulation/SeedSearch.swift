import Basics
import Glibc
import Host
import Simulator

/// Runs a simulation's seeds on the calling thread, and shrinks and reports the first that fails.
struct SeedSearch {
    private struct Run {
        let recording: Recording
        let failure: SimulationFailure?
    }

    /// So many seeds run twice, to find code that does not do the same each time.
    private static let repeatedSeeds: UInt64 = 3

    /// About as many as 200 seeds take. A limit in real time would make the result vary.
    private static let shrinkingStepsMax: Int = 1_500_000
    private static let scratchPrefix: String = "martlet-simulation-"

    let settings: StoreSimulation
    let setUp: @Sendable (SimulatedWorld) -> Void

    func run(isCancelled: () -> Bool) throws -> SimulationSummary {
        var (summary, hash): (SimulationSummary, TraceHash) = (SimulationSummary(), TraceHash())
        ScratchDirectory.removeOrphans(prefix: Self.scratchPrefix)
        for seed in settings.seeds {
            if isCancelled() { throw CancellationError() }
            var one: StoreSimulation = settings
            one.seeds = seed...seed
            let first: Run = try run(one)
            one.trace = nil
            if first.failure?.kind != .escape,
                first.failure != nil || seed - settings.seeds.lowerBound < Self.repeatedSeeds
            {
                try requireSame(first, try run(one), one)
            }
            if let failure = first.failure { throw try reported(failure, one, isCancelled) }
            let outcome: Simulation.Outcome = try first.recording.result.get()
            hash.add(outcome.hash)
            summary.requests += outcome.operations
            summary.simulatedTime += .milliseconds(outcome.milliseconds)
        }
        summary.traceHash = hash.value
        return summary
    }

    private func run(_ one: StoreSimulation, isForReport: Bool = false) throws -> Run {
        let world = SimulatedWorld()
        setUp(world)
        guard !world.processes.isEmpty else {
            throw SimulationFailure.setUp("the world has no workload")
        }
        let workloads = Workloads(world)
        defer { workloads.unwind() }
        let plan = ApplicationPlan(
            workloads, faults: one.faults, faultMilliseconds: UInt64(one.faultMilliseconds),
            keptRevisions: one.keptRevisions.map(Int64.init))
        var options = Simulation.Options(seed: one.seeds.lowerBound)
        (options.steering, options.trace) = (try plan.steering(replicas: one.replicas), one.trace)
        let name: String = "\(Self.scratchPrefix)\(UInt64.random(in: 0 ... .max))-\(getpid())"
        options.scratchDirectory = ScratchDirectory.make(name: name)
        guard !options.scratchDirectory.isEmpty else {
            throw SimulationFailure.setUp("cannot make a folder in /dev/shm: \(errnoText(errno))")
        }
        defer { ScratchDirectory.remove(options.scratchDirectory) }
        let recording = Recording(options, plan, keepsTimeline: isForReport)
        guard case .failure(let violation) = recording.result else {
            return Run(recording: recording, failure: nil)
        }
        let kind: SimulationFailure.Kind =
            workloads.hasEscaped ? .escape : violation.kind == .liveness ? .noProgress : .violation
        return Run(
            recording: recording, failure: SimulationFailure(kind: kind, message: violation.message)
        )
    }

    private func requireSame(_ first: Run, _ second: Run, _ one: StoreSimulation) throws {
        if var escape = second.failure, escape.kind == .escape {
            escape.replay = one
            throw escape
        }
        let (before, after) = (first.recording.requestLines, second.recording.requestLines)
        guard before != after || first.failure?.kind != second.failure?.kind else { return }
        let same: Int = zip(before, after).prefix { $0 == $1 }.count
        let shown: [String] = [before, after].map {
            $0.dropFirst(same).first.map { String($0.prefix(300)) } ?? "no further request"
        }
        throw SimulationFailure(
            kind: .escape,
            message: """
                two runs of the seed differ. A workload depends on the system's random numbers \
                (use store.random), on the order of a Set or a Dictionary, or on state from \
                outside the set-up closure.
                first run:  \(shown[0])
                second run: \(shown[1])
                """, replay: one)
    }

    /// The failure with the fewest faults that cause it, and its report.
    private func reported(
        _ failure: SimulationFailure, _ one: StoreSimulation, _ isCancelled: () -> Bool
    ) throws
        -> SimulationFailure
    {
        guard failure.kind != .escape else {
            return SimulationFailure(kind: .escape, message: failure.message, replay: one)
        }
        // The numbers in a message change with the faults, and its words do not.
        let words: String = failure.message.filter { !$0.isNumber }
        var steps: Int = 0
        let smallest: StoreSimulation = one.shrunk(among: settings.seeds) { smaller in
            guard steps < Self.shrinkingStepsMax, !isCancelled(), let tried = try? run(smaller)
            else { return false }
            steps += tried.recording.steps
            return tried.failure?.message.filter { !$0.isNumber } == words
        }
        let shown: Run = try run(smallest, isForReport: true)
        let folder: String = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? "/tmp"
        let name: String = "seed-\(smallest.seeds.lowerBound)-\(UInt32.random(in: 0 ... .max))"
        let path: String = one.report ?? "\(folder)/martlet-\(name).html"
        let found: SimulationFailure = shown.failure ?? failure
        var (message, report): (String, String?) = (found.message, path)
        do { try Files.write(shown.recording.page(command: smallest.sourceText), to: path) } catch {
            (message, report) = (message + "\nthe report was not written: \(error)", nil)
        }
        return SimulationFailure(
            kind: found.kind, message: message, replay: smallest, report: report)
    }
}
