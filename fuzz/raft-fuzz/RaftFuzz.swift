import ArgumentParser
import Basics
import Documents
import Glibc
import Raft
import Simulator

/// Runs seeds of the simulator, each in a process of its own.
struct RaftFuzz: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "raft-fuzz",
        abstract: "Runs clusters of the production Raft, log and keyspace under faults.",
        discussion: """
            Each seed deterministically simulates 1 to 7 replicas with clients and watchers, under \
            network faults, crashes, power cuts, disk faults and clock drift. See \
            docs/internals/simulator.md for the checks. Exit codes: 0 ok, 1 a fault was never \
            exercised in 1,000 or more seeds or in a seed that asked for it, a search did not \
            finish, or the planted bug was not found, \
            64 bad arguments, 74 a file was not written, 127 crash, \
            128 liveness violation, 129 correctness violation.
            """)

    static let stepsUsual = 8_000
    private static let workersUsual: Int = 2

    @Option(help: "First seed. (default: 1)") var firstSeed: UInt64?
    @Option(help: "Number of seeds. (default: 200)") var seeds: UInt64?
    @Option(help: "Events per seed before faults stop.") var steps = RaftFuzz.stepsUsual
    @Option(help: "Run further seeds, or search, for this many minutes.") var minutes: UInt64?
    @Option(help: "Run only this seed.") var seed: UInt64?
    @Flag(help: "Start at a random seed.") var random: Bool = false
    @Flag(help: "Visit every state of Raft in several small scopes, or within --bounds.")
    var exhaust: Bool = false
    @Option(help: .init("Bounds of --exhaust, such as voters=2,crashes=1.", valueName: "list"))
    var bounds: [String] = []
    @Flag(help: "Make simulated replicas acknowledge entries before their sync, to see it caught.")
    var plantBug: Bool = false
    @Flag(help: "List the scenarios and faults.") var list: Bool = false
    @Option(help: .init("Run this scenario in every seed.", valueName: "name"))
    var scenario: [String] = []
    @Option(
        help: .init(
            "Comma-separated faults that happen in every seed, and no others.", valueName: "faults")
    )
    var only: [String] = []
    @Option(help: .init("Comma-separated faults to disable.", valueName: "faults"))
    var without: [String] = []
    @Option(help: "Start every cluster with this many replicas, 1 to 7.") var replicas: Int?
    @Flag(help: "Print every event.") var trace = false
    @Option(
        help: .init("Write a page for the failing seed, or else the first.", valueName: "file.html")
    )
    var report: String?
    @Option(help: .init("Write that seed's client operations as JSON.", valueName: "file"))
    var history: String?
    @Flag(help: "Print the verdict as JSON, and all else to standard error.") var json: Bool = false
    @Flag(inversion: .prefixedNo, help: "Minimize a failing seed. (default: unless --trace)")
    var shrink: Bool?
    #if MUTANTS
        @Option(help: "Enable this bug (docs/internals/mutants.md).") var mutant: UInt8?
        @Flag(help: "List the available mutants.") var listMutants = false
    #endif
    @Option(help: "Number of worker processes.") var workers: Int = RaftFuzz.workersUsual
    @Flag(help: .hidden) var worker = false
    /// Both are for the process that searches; see `RaftCalls`.
    @Option(help: .private) var callsFile: Int32?
    @Option(help: .private) var fatalCall: [Int] = []

    private var first: UInt64 { seed ?? firstSeed ?? 1 }
    private var count: UInt64 { seed == nil ? seeds ?? 200 : 1 }

    func validate() throws {
        guard steps > 0, workers > 0, seeds != 0, minutes != 0 else {
            throw ValidationError("--steps, --seeds, --minutes and --workers are at least 1")
        }
        guard count <= .max - first else {
            throw ValidationError("the last seed must be less than \(UInt64.max)")
        }
        guard !random || firstSeed == nil else {
            throw ValidationError("--random does not go with --first-seed")
        }
        guard minutes == nil || seeds == nil else {
            throw ValidationError("--minutes does not go with --seeds")
        }
        guard exhaust || bounds.isEmpty else { throw ValidationError("--bounds needs --exhaust") }
        let isOfSeeds: [Bool] = [
            seed != nil, firstSeed != nil, seeds != nil, random, steps != Self.stepsUsual, trace,
            !(scenario + only + without).isEmpty, replicas != nil, history != nil, shrink != nil,
            workers != Self.workersUsual,
        ]
        guard !exhaust || !isOfSeeds.contains(true) else {
            throw ValidationError(
                "--exhaust takes only --bounds, --minutes, --report, --json and --plant-bug")
        }
        guard scenario.count <= 1 else { throw ValidationError("--scenario can be given once") }
        guard !list || CommandLine.arguments.count == 2 else {
            throw ValidationError("--list takes no other options")
        }
    }

    /// These combinations are no errors, so that `--seed N` can be added to a campaign's command.
    private func noteOverrides() {
        if seed != nil, firstSeed != nil || seeds ?? 1 != 1 {
            Self.complain("Warning: --seed overrides --first-seed and --seeds")
        }
        if seed != nil, random { Self.complain("Warning: --seed overrides --random") }
        if seed != nil, minutes != nil { Self.complain("Warning: --seed overrides --minutes") }
    }

    /// Prints at once, so that the line survives an interrupted run.
    static func announce(_ line: String) {
        print(line)
        fflush(nil)
    }

    static func complain(_ line: String) {
        _ = unsafe write(STDERR_FILENO, line + "\n", line.utf8.count + 1)
    }

    private func steering() throws -> Steering {
        func names(_ lists: [String]) -> [String] {
            lists.flatMap { $0.split { $0 == "," || $0 == " " } }.map(String.init)
        }
        do throws(Steering.Refusal) {
            return try Steering(
                scenario: scenario.first, only: only.isEmpty ? nil : names(only),
                without: names(without), replicas: replicas)
        } catch {
            throw ValidationError(error.description)
        }
    }

    mutating func run() throws {
        if list { return print(Catalog.text) }
        var settings = Worker.Settings(steps: steps, printsTrace: trace)
        settings.steering = try steering()
        settings.hasPlantedBug = plantBug
        #if MUTANTS
            if listMutants {
                for mutant in Mutant.allCases { print("\(mutant.rawValue) \(mutant)") }
                for mutant in RaftMutant.allCases { print("\(mutant.rawValue) \(mutant)") }
                return
            }
            if let mutant {
                let (general, ofRaft) = (Mutant(rawValue: mutant), RaftMutant(rawValue: mutant))
                guard let chosen = general.map({ "\($0)" }) ?? ofRaft.map({ "\($0)" }) else {
                    throw ValidationError("no mutant \(mutant)")
                }
                unsafe Mutant.active = general
                unsafe RaftMutant.active = ofRaft
                settings.mutant = ["--mutant", "\(mutant)"]
                if callsFile == nil { print("\(Mutant.marker), mutant \(mutant): \(chosen)") }
            }
        #endif
        if worker { Glibc.exit(Worker.run(first: first, count: count, settings)) }
        if exhaust { Glibc.exit(try runSearch(settings)) }
        noteOverrides()
        let files = try SeedFiles(report: report, history: history, json: json)
        if random, seed == nil {
            firstSeed = .random(in: 1...min(9_999_999_999, .max - count))
            Self.announce("starting at --first-seed \(first)")
        }
        Glibc.exit(runCampaign(settings, files))
    }

    /// Returns the exit code.
    private func runCampaign(_ settings: Worker.Settings, _ files: SeedFiles) -> Int32 {
        var campaign = Campaign(
            first: first, count: count, minutes: seed == nil ? minutes : nil, processes: workers)
        campaign.isWhole =
            settings.steering.arguments.isEmpty && settings.mutant.isEmpty && !plantBug
            && steps >= Self.stepsUsual
        campaign.arguments = settings.arguments + (trace ? ["--trace"] : [])
        campaign.hasPlantedBug = plantBug
        campaign.showsProgress = !trace
        let milliseconds = campaign.run()
        var (hasWrittenAll, replay): (Bool, String?) = (true, nil)
        do {
            try files.write(
                seed: campaign.failure?.seed ?? first, settings,
                crashes: campaign.failure?.code == ExitCode.crash.rawValue)
        } catch {
            Self.complain("Error: \(error)")
            hasWrittenAll = false
        }
        if let failure = campaign.failure {
            let shown = shrink ?? !trace ? Shrinking.run(failure, settings) : settings
            replay = shown.command(seed: failure.seed)
        }
        if let replay { print("to see how: \(replay) --trace") }
        var verdict: Verdict = campaign.judge(milliseconds: milliseconds)
        verdict.details["replay"] = replay.map(JSON.string)
        return files.conclude(verdict, hasWrittenAll: hasWrittenAll)
    }
}
