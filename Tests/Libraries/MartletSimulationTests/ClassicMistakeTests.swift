import Basics
import Glibc
import MartletSimulation
import Testing

private let total = TypedKey<Int>("total")
private let marks = KeyPrefix<Int, Bool>("marks/")

/// Each builds a program with a well-known bug, or the same program without it.
enum Mistake: CaseIterable {
    case lockWithoutFencing, retryNotIdempotent, writeWithoutGuard, watchFromWrongRevision
    case staleLocalRead

    func build(_ world: SimulatedWorld, isFixed: Bool) {
        switch self {
        case .lockWithoutFencing: Self.lock(world, isFixed)
        case .retryNotIdempotent: Self.retry(world, isFixed)
        case .writeWithoutGuard: Self.readAndWrite(world, isFixed)
        case .watchFromWrongRevision: Self.watch(world, isFixed)
        case .staleLocalRead: Self.localRead(world, isFixed)
        }
    }

    private static func requireOneForEachMark(_ world: SimulatedWorld, reaching goal: Int) {
        world.invariant("the total counts the marks") {
            try $0.get(total) ?? 0 == $0.count(marks.keys)
        }
        world.eventually("all are counted") { try $0.get(total) == goal }
    }

    private static func lock(_ world: SimulatedWorld, _ isFixed: Bool) {
        world.workload("worker", copies: 2) { store in
            for id in 10 * store.copy..<10 * store.copy + 4
            where try await store.get(marks[id]) == nil {
                try await store.withLock("lock", seconds: 2) { lock in
                    guard try await store.get(marks[id]) == nil else { return }
                    let next = try await (store.get(total) ?? 0) + 1
                    _ = try await (isFixed ? lock.store : store.handle).transaction(then: [
                        .put(total, next), .put(marks[id], true),
                    ])
                }
            }
        }
        requireOneForEachMark(world, reaching: 8)
    }

    private static func retry(_ world: SimulatedWorld, _ isFixed: Bool) {
        world.workload("depositor") { store in
            for id in try await store.count(marks.keys)..<8 {
                func deposit() async throws {
                    try await store.transaction { work in
                        if isFixed, try await work.get(marks[id]) != nil { return }
                        try work.put(total, await (work.get(total) ?? 0) + 1)
                        try work.put(marks[id], true)
                    }
                }
                while (try? await deposit()) == nil {
                    try await store.clock.sleep(for: .milliseconds(50))
                }
            }
        }
        requireOneForEachMark(world, reaching: 8)
    }

    private static func readAndWrite(_ world: SimulatedWorld, _ isFixed: Bool) {
        world.workload("counter", copies: 2) { store in
            for id in 10 * store.copy..<10 * store.copy + 4 {
                while true {
                    let old = try await store.get(total.keyBytes)
                    guard try await store.get(marks[id]) == nil else { break }
                    let next = (old.flatMap { Int($0.text) } ?? 0) + 1
                    _ = try await store.transaction(
                        if: isFixed ? [.revision(of: total.keyBytes, is: old?.revision)] : [],
                        then: [.put(total, next), .put(marks[id], true)])
                }
            }
        }
        requireOneForEachMark(world, reaching: 8)
    }

    private static func watch(_ world: SimulatedWorld, _ isFixed: Bool) {
        let cursor = TypedKey<Int64>("cursor")
        world.workload("producer") { store in
            for id in try await store.count(marks.keys)..<12 {
                try await store.put(marks[id], true)
            }
        }
        world.workload("copier") { store in
            // `after` already begins with the next revision.
            let start = try await store.get(cursor).map { isFixed ? $0 : $0 + 1 } ?? 0
            for try await case .put(let entry) in try store.watch(marks.keys, after: start) {
                _ = try await store.transaction(then: [
                    .put("copies/" + entry.key, []), .put(cursor, entry.revision),
                ])
                if try await store.count(.prefix("copies/")) == 12 { return }
            }
        }
        world.eventually("all are copied") { $0.count(.prefix("copies/")) == 12 }
    }

    private static func localRead(_ world: SimulatedWorld, _ isFixed: Bool) {
        let announced = Locked(0)
        world.workload("publisher") { store in
            while true {
                let version = try await store.transaction { work in
                    let next = try await (work.get(total) ?? 0) + 1
                    try work.put(total, next)
                    return next
                }
                announced.withLock { $0 = max($0, version) }
                if version >= 8 { return }
            }
        }
        world.workload("reader") { store in
            for _ in 0..<20 {
                let known = announced.withLock { $0 }
                let read = try await (isFixed ? store.handle : store.local).get(total) ?? 0
                try store.require(read >= known, "a reader sees what was announced")
            }
        }
    }
}

@Suite(.timeLimit(.minutes(30))) struct ClassicMistakeTests {
    @Test(arguments: Mistake.allCases) func `It is found, shrunk and replayed`(mistake: Mistake)
        async throws
    {
        let report = "/tmp/martlet-simulation-test-\(UInt64.random(in: 0 ... .max)).html"
        defer { unsafe unlink(report) }
        let failure = try await #require(throws: SimulationFailure.self) {
            try await StoreSimulation(seeds: 1...200, report: report).run {
                mistake.build($0, isFixed: false)
            }
        }
        #expect(failure.kind == (mistake == .watchFromWrongRevision ? .noProgress : .violation))
        let replay = try #require(failure.replay)
        #expect(replay.faults.count <= 2, "\(failure)")
        #expect(failure.report == report)
        #expect(unsafe access(report, R_OK) == 0)
        let again = await #expect(throws: SimulationFailure.self) {
            try await replay.run { mistake.build($0, isFixed: false) }
        }
        #expect(again?.kind == failure.kind)
    }

    /// `MARTLET_TEST_LONG` runs 2,000 seeds.
    @Test(arguments: Mistake.allCases) func `Its correction passes`(mistake: Mistake) async throws {
        let seeds: UInt64 = unsafe getenv("MARTLET_TEST_LONG") == nil ? 40 : 2000
        let summary = try await StoreSimulation(seeds: 1...seeds).run {
            mistake.build($0, isFixed: true)
        }
        #expect(summary.requests > 20 * Int(seeds))
    }
}
