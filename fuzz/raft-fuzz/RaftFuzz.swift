import ArgumentParser
import Basics
import Glibc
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
            exercised in 1,000 or more seeds, 127 crash, 128 liveness violation, 129 correctness \
            violation.
            """)

    private static let stepsUsual = 8_000

    @Option(help: "First seed.") var firstSeed: UInt64 = 1
    @Option(help: "Number of seeds.") var seeds: UInt64 = 200
    @Option(help: "Events per seed before faults stop.") var steps = RaftFuzz.stepsUsual
    @Option(help: "Run further seeds for this many minutes.") var minutes: UInt64?
    @Option(help: "Run only this seed.") var seed: UInt64?
    @Flag(help: "Print every event.") var trace = false
    @Option(help: "Comma-separated faults to disable.") var without = ""
    @Flag(inversion: .prefixedNo, help: "Minimize a failing seed.")
    var shrink = true
    #if MUTANTS
        @Option(help: "Enable this bug (docs/internals/mutants.md).") var mutant: UInt8?
        @Flag(help: "List the available mutants.") var listMutants = false
    #endif
    @Option(help: "Number of worker processes.") var workers = 2
    @Flag(help: .hidden) var worker = false

    func validate() throws {
        guard steps > 0, workers > 0, seeds > 0 else {
            throw ValidationError("--steps, --seeds and --workers are at least 1")
        }
    }

    func run() throws {
        #if MUTANTS
            if listMutants {
                for mutant in Mutant.allCases { print("\(mutant.rawValue) \(mutant)") }
                return
            }
            if let mutant {
                guard let chosen = Mutant(rawValue: mutant) else {
                    throw ValidationError("no mutant \(mutant)")
                }
                unsafe Mutant.active = chosen
                print("\(Mutant.marker), mutant \(mutant): \(chosen)")
            }
        #endif
        if worker {
            let settings = Worker.Settings(
                steps: steps, printsTrace: trace,
                without: without.split(separator: ",").map { String($0) })
            Glibc.exit(Worker.run(first: firstSeed, count: seeds, settings))
        }
        var campaign = Campaign(
            first: seed ?? firstSeed, count: seed == nil ? seeds : 1, minutes: minutes,
            processes: workers)
        campaign.isWhole = without.isEmpty && steps >= Self.stepsUsual
        if !without.isEmpty { campaign.arguments += ["--without", without] }
        #if MUTANTS
            if let mutant {
                campaign.arguments += ["--mutant", "\(mutant)"]
                campaign.isWhole = false
            }
        #endif
        let settings = campaign.arguments
        campaign.arguments += ["--steps", "\(steps)"]
        if trace { campaign.arguments.append("--trace") }
        let milliseconds = campaign.run()
        if let failure = campaign.failure, shrink, !trace {
            var shrinking = Shrinking(failure, steps: steps, without: without, settings)
            shrinking.run()
            print("to see how: \(shrinking.command)")
        }
        Glibc.exit(campaign.printVerdict(milliseconds: milliseconds))
    }
}
