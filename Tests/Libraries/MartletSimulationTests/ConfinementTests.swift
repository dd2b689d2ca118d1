import Basics
import Foundation
import MartletSimulation
import Testing

@Suite(.timeLimit(.minutes(10))) struct ConfinementTests {
    private typealias Body = @Sendable (SimulatedStore) async throws -> Void

    private func failure(
        of simulation: StoreSimulation = StoreSimulation(seeds: 1...20), _ body: @escaping Body
    ) async throws -> SimulationFailure {
        let failure = try await #require(throws: SimulationFailure.self) {
            try await simulation.run { $0.workload("suspect", body) }
        }
        if let report = failure.report { unsafe unlink(report) }
        return failure
    }

    @Test func `The same seeds give the same trace, and others another`() async throws {
        func trace(_ seeds: ClosedRange<UInt64>) async throws -> ([String], UInt64) {
            let lines = Locked<[String]>([])
            let simulation = StoreSimulation(seeds: seeds) { line in
                // The store's own lines name its scratch folder.
                if !line.contains("/dev/shm/") { lines.withLock { $0.append(line) } }
            }
            let summary = try await simulation.run {
                Mistake.lockWithoutFencing.build($0, isFixed: true)
            }
            return (lines.withLock { $0 }, summary.traceHash)
        }
        let (first, second, other) = try await (trace(5...8), trace(5...8), trace(6...9))
        #expect(first == second && first.0.contains { $0.contains("fault: worker") })
        #expect(first.1 != other.1)
    }

    @Test func `A special case of a fault strikes without the general one`() async throws {
        let lines = Locked<[String]>([])
        let simulation = StoreSimulation(seeds: 1...40, faults: ["isolateLeader"]) { line in
            if line.contains("fault: ") { lines.withLock { $0.append(line) } }
        }
        try await simulation.run {
            $0.workload("idle") { try await $0.clock.sleep(for: .seconds(4)) }
        }
        #expect(!lines.withLock { $0 }.isEmpty)
    }

    @Test func `A real clock is named`() async throws {
        let bodies: [Body] = [
            { _ in try await Task.sleep(for: .seconds(5)) },
            { _ in try await Task.sleep(nanoseconds: 5_000_000_000) },
            { store in if Date() > .distantFuture { try await store.put("k", []) } },
            { store in
                if ContinuousClock.now.duration(to: .now) < .zero { try await store.put("k", []) }
            },
        ]
        for body in bodies {
            let found = try await failure(body)
            #expect(found.kind == .escape && found.message.contains("suspect escapes"))
            #expect(found.message.contains("real clock"))
        }
    }

    @Test func `Another thread is named`() async throws {
        let found = try await failure(of: StoreSimulation(seeds: 1...2000)) { store in
            _ = try await Task { try await store.put("k", []) }.value
        }
        #expect(found.kind == .escape && found.message.contains("suspect escapes"))
    }

    @Test func `The system's random numbers are named`() async throws {
        let found = try await failure {
            try await $0.put("k", "\(UInt64.random(in: 0 ... .max))".utf8)
        }
        #expect(
            found.kind == .escape && found.message.contains("second run: suspect sends request 0"))
    }

    @Test func `Actors, task groups, the store's clock and its random numbers stay inside`()
        async throws
    {
        actor Writer {
            func write(_ number: Int, to store: SimulatedStore) async throws {
                try await store.clock.sleep(for: .seconds(3))
                try await store.put("k/\(number)", "\(store.random.next())".utf8)
            }
        }
        let summary = try await StoreSimulation(seeds: 1...10).run { world in
            world.workload("tidy") { store in
                let (writer, start) = (Writer(), store.clock.now)
                try await withThrowingTaskGroup(of: Void.self) { tasks in
                    for number in 0..<3 {
                        tasks.addTask { try await writer.write(number, to: store) }
                    }
                    try await tasks.waitForAll()
                }
                try store.require(start.duration(to: store.clock.now) >= .seconds(3), "time passes")
            }
            world.eventually("all are written") { $0.count(.prefix("k/")) == 3 }
        }
        #expect(summary.simulatedTime > .seconds(30))
    }

    @Test func `A killed process runs no cleanup`() async throws {
        let restarts = Locked(0)
        try await StoreSimulation(seeds: 1...20, faults: ["killClient"]).run { world in
            let cleanups = Locked(0)
            world.workload("victim") { store in
                restarts.withLock { $0 += store.restarts }
                try store.require(cleanups.withLock { $0 } == 0, "no earlier life has cleaned up")
                defer { cleanups.withLock { $0 += 1 } }
                try await store.clock.sleep(for: .seconds(5))
            }
        }
        #expect(restarts.withLock { $0 } > 0)
    }

    @Test func `A loop without a wait, and a workload's own error, fail the seed`() async throws {
        let looping = try await failure(
            of: StoreSimulation(seeds: 1...1, faults: [], faultTime: .zero)
        ) { _ in
            while !Task.isCancelled { await Task.yield() }
        }
        #expect(looping.message == "suspect loops without waiting for anything")
        let refused = try await failure { try await $0.put("", []) }
        #expect(refused.kind == .violation && refused.message.contains("key is not provided"))
    }

    @Test func `No seed passes because its workload has not got far enough`() async throws {
        let calm = StoreSimulation(seeds: 1...1, faults: [], faultTime: .zero)
        let caught = try await failure(of: calm) { try? $0.require(false, "it holds") }
        #expect(caught.message == "suspect fails: it is not true that it holds")
        let late = try await failure(of: calm) { store in
            try await store.clock.sleep(for: .seconds(60))
            try store.require(false, "it holds")
        }
        #expect(late.kind == .violation)
        let failing = try await failure(of: calm) { try await $0.renew(Lease(id: 5)) }
        #expect(failing.kind == .noProgress && failing.message.contains("suspect has not returned"))
    }

    @Test func `No request fails once the faults have ended`() async throws {
        let faults = ["lostAnswer", "lateRequest", "killClient"]
        try await StoreSimulation(seeds: 1...20, faults: faults, faultTime: .zero).run { world in
            world.workload("patient") { store in
                try store.require(store.restarts == 0, "nothing has failed")
                try await store.clock.sleep(for: .seconds(3))
                for _ in 0..<50 { try await store.put("k", []) }
            }
        }
    }

    @Test func `Bad settings are refused`() async throws {
        let settings = [
            StoreSimulation(faults: ["meteor"]), StoreSimulation(replicas: 8),
            StoreSimulation(faultTime: .seconds(-1)), StoreSimulation(keptRevisions: 0),
        ]
        for one in settings { #expect(try await failure(of: one) { _ in }.kind == .setUp) }
        await #expect(throws: SimulationFailure.self) { try await StoreSimulation().run { _ in } }
    }
}
