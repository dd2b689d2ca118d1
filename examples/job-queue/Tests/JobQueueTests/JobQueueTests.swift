import JobQueue
import MartletSimulation
import Testing

@Test func aJobIsDone() async throws {
    let queue = JobQueue(try MemoryStore())
    let worker = Task { try await queue.work { $0.uppercased() } }
    defer { worker.cancel() }
    try await queue.add(1, "hello")
    #expect(try await queue.result(of: 1) == "HELLO")
}

@Test func eachJobHasOneResult() async throws {
    try await StoreSimulation(seeds: 1...100).run { world in
        world.workload("producer") { store in
            for id in 1...5 { try await JobQueue(store).add(id, "job \(id)") }
        }
        world.workload("worker", copies: 2) { store in
            try await JobQueue(store).work { input in
                try await store.clock.sleep(for: .milliseconds(500))
                return "\(input), done by worker \(store.copy)"
            }
        }
        world.invariant("no result is replaced") { state in
            state.range(JobQueue.results.keys).allSatisfy { $0.revision == $0.createRevision }
        }
        world.eventually("all jobs are done") { $0.count(JobQueue.results.keys) == 5 }
    }
}
