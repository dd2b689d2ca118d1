import HTTP
import MartletStore
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct WatchTests {
    @Test(arguments: Way.all) func `A watch begins between the writes around its call`(way: Way)
        async throws
    {
        try await way.with { store in
            for round in 0..<UInt8(20) {
                try await store.put("k", [])
                let changes = try store.watch("k")
                let revision = try await store.put("k", [round])
                let entry = try #require(try await store.get("k", at: revision))
                #expect(try await changes.first { _ in true } == .put(entry))
            }
        }
    }

    @Test(arguments: Way.all) func `Revisions are whole and have the previous values`(way: Way)
        async throws
    {
        try await way.with { store in
            let start = try #require(
                try await store.transaction(then: [.put("a", [1]), .put("b", [1])]))
            _ = try await store.transaction(then: [.put("a", [2]), .delete("b"), .put("c", [2])])
            try await store.put("c", [3])
            let revisions = try store.watch(.prefix(""), after: start).revisions.makeAsyncIterator()
            let whole = try #require(try await revisions.next())
            #expect(whole.number == start + 1 && whole.changes.map(\.key) == ["a", "b", "c"])
            #expect(whole.changes.map(\.previous?.value) == [[1], [1], nil])
            #expect(whole.changes.map(\.current?.value) == [[2], nil, [2]])
            #expect(try await revisions.next()?.changes.map(\.previous?.value) == [[2]])
            try await store.compact(to: start + 2)
            let late = try store.watch("c", after: start + 1).revisions.makeAsyncIterator()
            #expect(await errorCode { try await late.next() } == .compacted)
        }
    }

    @Test(arguments: Way.all) func `A list and watch lists again after a compaction`(way: Way)
        async throws
    {
        try await way.with { store in
            let keys = (100..<220).map { "k/\($0)" }
            let filled = try await store.transaction(then: keys.map { .put($0, []) })
            let updates = store.listAndWatch(.prefix("k/")).makeAsyncIterator()
            guard case .list(let first, let listed) = try await updates.next() else {
                throw Failed()
            }
            #expect(first.map(\.key) == keys && listed == filled)
            try await store.delete(.from("k/101", to: "k/999"))
            try await store.put("other", [])
            try await store.compact(to: store.put("other", []))
            guard case .list(let second, _) = try await updates.next() else { throw Failed() }
            #expect(second.map(\.key) == ["k/100"])
            try await store.put("k/new", [])
            guard case .changes(let revision) = try await updates.next() else { throw Failed() }
            #expect(revision.changes.map(\.key) == ["k/new"])
        }
    }

    @Test func `A client's watch resumes at another endpoint`() async throws {
        let store = try KeyspaceStore()
        let servers = [try await Way.serve(store), try await Way.serve(store)]
        let endpoints = servers.map { "127.0.0.1:\($0.port)" }
        let client = try await StoreClient.connect(endpoints, security: .plaintext)
        let other = try await StoreClient.connect([endpoints[1]], security: .plaintext)
        let revisions = try client.watch("k").revisions.makeAsyncIterator()
        let first = try await client.put("k", [1])
        #expect(try await revisions.next()?.number == first)
        await servers[0].stop()
        let second = try await other.put("k", [2])
        #expect(try await revisions.next()?.number == second)
        client.close()
        #expect(await errorCode { try await revisions.next() } == .closed)
        other.close()
        await servers[1].stop()
    }

    private struct Failed: Error {}
}
