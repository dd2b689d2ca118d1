import Basics
import MartletStore
import Testing

private struct Closures: KeyReconciler {
    let watched: [Keys]
    let decide: @Sendable (String, inout Decision) throws -> Void

    func subjects(of change: Revision.Change) -> [String] {
        [String(change.key.drop { $0 != "/" }.dropFirst())]
    }

    func reconcile(_ subject: String, _ decision: inout Decision) throws {
        try decide(subject, &decision)
    }
}

@Suite(.timeLimit(.minutes(5))) struct PluginTests {
    private static let mirror = Closures(watched: [.prefix("out/"), .prefix("in/"), "in/a"]) {
        name, decision in
        guard let source = try decision.get("in/" + name) else {
            return decision.delete("out/" + name)
        }
        decision.put("out/" + name, source.value)
    }

    @Test func `A name whose election would be watched is refused`() async throws {
        struct Idle: KeyReconciler {
            let watched: [Keys]
            func subjects(of change: Revision.Change) -> [Int] { [] }
            func reconcile(_ subject: Int, _ decision: inout Decision) {}
        }
        let store = try MemoryStore()
        for keys: Keys in [.prefix("jobs/"), .prefix(""), "jobs/1", .from("jobs/5", to: "k")] {
            let code = await errorCode { try await store.run(Idle(watched: [keys]), name: "jobs") }
            #expect(code == .invalidArgument)
        }
    }

    @Test(arguments: Way.all) func `A plugin catches up, follows, and comes to rest`(way: Way)
        async throws
    {
        try await way.with { store in
            _ = try await store.transaction(then: [
                .put("in/a", [1]), .put("middle", []), .put("out/gone", []),
            ])
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                for _ in 0..<2 {
                    tasks.addTask { try await store.run(Self.mirror, name: "mirror") }
                }
                try await wait(for: 0, under: "out/gone", in: store)
                _ = try await store.transaction(then: (0..<100).map { .put("in/n\($0)", [$0]) })
                try await wait(for: 101, under: "out/", in: store)
                try await store.delete(.prefix("in/n"))
                try await wait(for: 1, under: "out/", in: store)
                tasks.cancelAll()
                try await tasks.waitForAll()
            }
            let copy = try await store.get("out/a")
            #expect(copy?.value == [1] && copy?.revision == copy?.createRevision)
            #expect(try await store.count(.prefix("mirror/")) == 0)
        }
    }

    @Test(arguments: Way.all) func `A failed subject is logged and retried, and holds up no other`(
        way: Way
    ) async throws {
        try await way.with { store in
            let (lines, turns) = (Locked<[String]>([]), Locked(0))
            let plugin = Closures(watched: [.prefix("in/")]) { name, decision in
                if name == "bad" { _ = try decision.get("unwatched") }
                let turn = turns.withLock {
                    $0 += 1; return $0
                }
                if turn < 4 {
                    decision.requeue(after: .milliseconds(20))
                } else {
                    decision.put("done", [])
                }
            }
            _ = try await store.transaction(then: [.put("in/bad", []), .put("in/good", [])])
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                tasks.addTask {
                    try await store.run(plugin, name: "p") { line in
                        lines.withLock { $0.append(line) }
                    }
                }
                try await wait(for: 1, under: "done", in: store)
                tasks.cancelAll()
            }
            let failures = lines.withLock { $0 }.filter {
                $0 == "p: bad: a reconciler reads unwatched without watching it"
            }
            #expect(failures.count >= 2)
        }
    }
}
