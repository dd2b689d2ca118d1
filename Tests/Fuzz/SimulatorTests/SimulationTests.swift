import Basics
import Glibc
import Simulator
import Testing

@Suite struct SimulationTests {
    private static let runs = Locked(0)

    /// Some seeds of every kind, short. `raft-fuzz` runs many.
    @Test(arguments: [UInt64(1), 2, 3, 4, 5, 6]) func seed(_ seed: UInt64) throws {
        let outcome = try run(seed)
        #expect(outcome.operations > 10)
        #expect(outcome.undecided == 0)
    }

    /// The same seed does the same.
    @Test(arguments: [UInt64(7), 8]) func sameSeedSameTrace(_ seed: UInt64) throws {
        let first = try run(seed)
        #expect(try run(seed) == first)
        #expect(try run(seed + 100).hash != first.hash)
    }

    /// Where a seed has leases of reads, or small limits, they make a difference.
    @Test func leasesAndLimitsAreReached() throws {
        let leaseReads = try sum(.leaseRead) { $0.hasReadLeases }
        #expect(leaseReads > 0)
        let held = try sum(.heldAppend) { $0.inflightBytesMax == 1 && $0.rushingClients > 0 }
        #expect(held > 0)
        let refused = try sum(.refusedProposal) {
            $0.uncommittedBytesMax == 500 && $0.rushingClients > 0
        }
        #expect(refused > 0)
    }

    @Test func aQuorumServesBesideHungDisks() throws {
        #expect(try sum(.servedWithHungDisk) { $0.hangsDisks && $0.replicas == 3 } > 0)
    }

    @Test func readsWithoutBarrierAreReached() throws {
        #expect(try sum(.readAlone) { $0.replicas == 1 } > 0)
    }

    @Test(arguments: [Coverage.Reach.interruptedRound, .gatheredRead])
    func roundsRunAsInProduction(_ reach: Coverage.Reach) throws {
        #expect(
            try sum(reach) { $0.replicas > 1 && $0.rushingClients > 0 && !$0.hasReadLeases } > 0)
    }

    /// Over the first three seeds that are as wanted.
    private func sum(
        _ reach: Coverage.Reach, where isWanted: (Scenario) -> Bool
    ) throws -> Int {
        var seeds: [UInt64] = []
        for seed in UInt64(1)...1_000 where seeds.count < 3 {
            let simulation = Simulation(Simulation.Options(seed: seed))
            if isWanted(simulation.scenario) { seeds.append(seed) }
        }
        var sum = 0
        for seed in seeds { sum += try run(seed).coverage.count(of: reach) }
        return sum
    }

    private func run(_ seed: UInt64) throws -> Simulation.Outcome {
        var options = Simulation.Options(seed: seed)
        options.steps = 4_000
        // Tests run side by side, and some run the same seed.
        let number = Self.runs.withLock { runs in
            runs += 1
            return runs
        }
        options.scratchDirectory = ScratchDirectory.make(
            name: "martlet-simulation-\(number)-\(getpid())")
        defer { ScratchDirectory.remove(options.scratchDirectory) }
        return try Simulation(options).run()
    }
}
