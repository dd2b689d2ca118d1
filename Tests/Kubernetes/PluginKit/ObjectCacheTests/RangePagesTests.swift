import Basics
import Store
import TestSupport
import Testing

@Suite struct RangePagesTests {
    private func put(_ number: Int, bytes: Int) -> CommitRequest.Mutation {
        .put(
            key: Bytes("k\(1000 + number)".utf8), value: Bytes(repeating: 7, count: bytes), lease: 0
        )
    }

    @Test(arguments: 0..<3) func pagesAreBoundedAndEqualOneRead(seed: Int) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        var random = SeededRandom(seed: UInt64(seed))
        // Large values come after small ones, which say nothing about them.
        let puts = (0..<200).map { put($0, bytes: random.below($0 < 170 ? 100 : 400_000)) }
        _ = try await store.commit(CommitRequest(mutations: puts))
        let whole = RangeRequest(.prefix(Bytes("k".utf8)))
        var rest = try await store.range(whole).keyValues[...]
        var pages = RangePages(whole)
        while let request = pages.request {
            let page = try await store.range(request)
            pages.advance(past: page)
            #expect(page.keyValues.dropLast().reduce(0) { $0 + $1.value.count } < 1 << 20)
            #expect(page.count == rest.count)
            try #require(rest.map(\.modRevision).starts(with: page.keyValues.map(\.modRevision)))
            rest.removeFirst(page.keyValues.count)
            _ = try await store.commit(CommitRequest(mutations: [put(random.below(220), bytes: 1)]))
        }
        #expect(rest.isEmpty)
    }

    @Test func aStoreThatOnlyCountsIsAskedForFewerKeys() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        _ = try await store.commit(
            CommitRequest(mutations: (0..<120).map { put($0, bytes: 100_000) }))
        var pages = RangePages(RangeRequest(.prefix(Bytes("k".utf8))))
        var counts: [Int] = []
        while var request = pages.request {
            request.bytesMax = 0
            let page = try await store.range(request)
            pages.advance(past: page)
            counts.append(page.keyValues.count)
        }
        #expect(counts == [64, 41, 15])
    }
}
