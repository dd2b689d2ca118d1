import Basics
import Glibc
import Simulator

/// Some seeds, one after the other, in the process that was made for them.
enum Worker {
    struct Settings {
        var steps: Int
        var printsTrace: Bool
        var steering: Steering = Steering()
        /// The flag that enables a bug, with its value.
        var mutant: [String] = []
        var hasPlantedBug: Bool = false

        /// The flags with which a seed does the same in another process.
        var arguments: [String] {
            steering.arguments + (steps == RaftFuzz.stepsUsual ? [] : ["--steps", "\(steps)"])
                + mutant + (hasPlantedBug ? ["--plant-bug"] : [])
        }

        func command(seed: UInt64) -> String {
            (["raft-fuzz", "--seed", "\(seed)"] + arguments).joined(separator: " ")
        }

        /// Makes a scratch directory, which the caller removes.
        func options(seed: UInt64) -> Simulation.Options {
            var options = Simulation.Options(seed: seed)
            (options.steps, options.steering) = (steps, steering)
            options.hasPlantedBug = hasPlantedBug
            options.scratchDirectory = ScratchDirectory.make(name: scratchName(getpid()))
            return options
        }
    }

    /// Begins the line that says which seed begins, and the one that says how it ended.
    static let seedPrefix = "seed "
    static let resultPrefix = "result "

    /// Returns the exit code; stops at the first seed that is not good.
    static func run(first: UInt64, count: UInt64, _ settings: Settings) -> Int32 {
        for seed in first..<first + count {
            write("\(seedPrefix)\(seed)")
            var options = settings.options(seed: seed)
            defer { ScratchDirectory.remove(options.scratchDirectory) }
            if settings.printsTrace { options.trace = { write($0) } }
            let calm = Locked<UInt64>(0)
            options.onCalm = { _ in
                calm.withLock { $0 = cpuMicroseconds &- $0 }
            }
            let begun = cpuMicroseconds
            do throws(Violation) {
                let outcome = try Simulation(options).run()
                let report = Report(
                    outcome, cpuMicroseconds - begun, calm: calm.withLock { $0 })
                write(resultPrefix + report.line)
            } catch {
                write("\(resultPrefix)\(error)")
                return ExitCode(error.kind).rawValue
            }
        }
        return ExitCode.ok.rawValue
    }

    /// What this process used of a core.
    private static var cpuMicroseconds: UInt64 {
        var time = timespec()
        unsafe clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return UInt64(time.tv_sec) * 1_000_000 + UInt64(time.tv_nsec) / 1000
    }

    /// At once, so that a crash does not take the last lines with it.
    private static func write(_ line: String) {
        let bytes = Array((line + "\n").utf8)
        _ = unsafe Glibc.write(1, bytes, bytes.count)
    }

    /// The directory of a worker, which whoever waits for it removes if it crashed.
    static func scratchName(_ process: pid_t) -> String { "\(scratchPrefix)\(process)" }
    static let scratchPrefix = "raft-fuzz-"
}

/// The codes of TigerBeetle's simulator, and one for faults that strike nobody any more.
enum ExitCode: Int32 {
    case ok = 0
    case uncovered = 1
    case unwritten = 74
    case crash = 127
    case liveness = 128
    case correctness = 129

    init(_ kind: Violation.Kind) {
        switch kind {
        case .coverage: self = .uncovered
        case .crash: self = .crash
        case .liveness: self = .liveness
        case .correctness: self = .correctness
        }
    }
}
