import MartletStore
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct ApplicationDataTests {
    private struct Account: Codable, Equatable {
        var balance: Int
    }

    private func withStore(keeping: Int? = nil, _ body: (EmbeddedStore) async throws -> Void)
        async throws
    {
        let folder = TemporaryDirectory()
        defer { withExtendedLifetime(folder) {} }
        let store = try await EmbeddedStore.open(folder.path + "/data", keptRevisions: keeping)
        try await body(store)
        try await store.close()
    }

    @Test func binaryKeysAreReadBackwardsCountedAndWatched() async throws {
        try await withStore { store in
            let keys: [[UInt8]] = [[0xff, 0], [0xff, 1], [0xff, 0xff]]
            for key in keys { try await store.put(key, key) }
            let all = Keys.prefix([0xff] as [UInt8])
            let page = try await store.range(all, limit: 2, reversed: true)
            let rest = try await store.range(try #require(page.rest), reversed: true)
            #expect((page.entries + rest.entries).map(\.keyBytes) == Array(keys.reversed()))
            #expect(try await store.count(all) == 3)
            let changes = try store.watch(all).binary.makeAsyncIterator()
            let revision = try await store.delete(.key(keys[1]))
            #expect(try await changes.next() == .delete(key: keys[1], revision: revision))
        }
    }

    @Test func concurrentTransactionsLoseNoUpdate() async throws {
        try await withStore { store in
            try await withThrowingTaskGroup(of: Void.self) { tasks in
                for _ in 0..<12 {
                    tasks.addTask {
                        try await store.transaction { work in
                            let old = try await work.get("a", as: Account.self)?.balance ?? 0
                            try work.put("a", encoding: Account(balance: old + 1))
                        }
                    }
                }
                try await tasks.waitForAll()
            }
            #expect(try await store.get("a", as: Account.self) == Account(balance: 12))
            await #expect(throws: DecodingError.self) { try await store.get("a", as: [Int].self) }
        }
    }

    @Test(arguments: [Write.put("r/3", [1]), .put("r/1", [2]), .delete("r/1")])
    func anyChangeOfARangeThatWasReadIsAConflict(other: Write) async throws {
        try await withStore { store in
            for key in ["r/1", "r/2"] { try await store.put(key, [1]) }
            await #expect(throws: TransactionConflict.self) {
                try await store.transaction(attempts: 1) { work in
                    work.delete("r/2")
                    work.put("r/0", [1])
                    let seen = try await work.range(.prefix("r/")).map(\.key)
                    #expect(seen == ["r/0", "r/1"])
                    _ = try await store.transaction(then: [other])
                }
            }
            #expect(try await store.get("r/0") == nil)
        }
    }

    @Test func oldHistoryGoesByItself() async throws {
        try await withStore(keeping: 2) { store in
            let first = try await store.put("k", [0])
            for value in 1...5 as ClosedRange<UInt8> { try await store.put("k", [value]) }
            while (try? await store.count("k", at: first)) != nil {
                try await Task.sleep(for: .milliseconds(50))
            }
            #expect(try await store.get("k", at: first + 3)?.value == [3])
        }
    }

    @Test func aPeerIsAddedMovedAndRemoved() async throws {
        let folder = TemporaryDirectory()
        defer { withExtendedLifetime(folder) {} }
        let path = folder.path
        @Sendable func open(_ name: String, _ peers: [String: String]) async throws -> EmbeddedStore
        {
            let replication = Replication(name: name, peers: peers, security: .plaintext)
            return try await EmbeddedStore.open("\(path)/\(name)", replication: replication)
        }
        let two = ["a": "127.0.7.2:23801", "b": "127.0.7.2:23802"]
        try await open("a", ["a": "127.0.7.2:23801"]).close()
        let a = try await open("a", two)
        try await a.addPeer("b", at: "127.0.7.2:23802")
        let b = try await open("b", two)
        try await a.put("k", [1])
        var three = two
        three["c"] = "127.0.7.2:23803"
        try await a.addPeer("c", at: "127.0.7.2:23803")
        try await open("c", three).close()
        three["c"] = "127.0.7.2:23804"
        // Refused while c is being made a voter.
        while (try? await a.movePeer("c", to: "127.0.7.2:23804")) == nil {
            try await Task.sleep(for: .milliseconds(50))
        }
        let c = try await open("c", three)
        #expect(try await c.get("k")?.value == [1])
        try await c.close()
        try await a.removePeer("c")
        #expect(try await b.peers() == two)
        for store in [a, b] { try await store.close() }
        let refusal = await #expect(throws: EmbeddedStoreError.self) {
            try await open("a", ["a": "127.0.7.2:23801"])
        }
        #expect("\(refusal as Any)".contains("list them in peers"))
    }
}
