import Admission
import Basics
import Journal
import Kinds
import NodeGate
import ObjectCache
import Objects
import Pipeline
import Store
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(2)))
struct RecentPastTests {
    /// Commits a new value for each key, with a journal entry if there is a time.
    private func write(_ keys: [Bytes], at time: WallTime?, to store: KeyspaceStore) async throws {
        var request = CommitRequest(mutations: keys.map { .put(key: $0, value: [1], lease: 0) })
        if let time { request = request.journaled(.apiServer, isController: true, at: time) }
        _ = try await store.commit(request)
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func itStartsWithTheEndOfTheLastOldCommit(seed: UInt64) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        var random = SeededRandom(seed: seed)
        var ends: [Int64] = []
        for second in 0..<20 {
            let keys: [Bytes] = (0...random.below(3)).map { [UInt8($0 + 1)] }
            try await write(keys, at: WallTime(seconds: Int64(second)), to: store)
            ends.append(store.revision)
            for _ in 0..<random.below(3) { try await write([[9]], at: nil, to: store) }
        }
        let now = Locked(WallTime(seconds: 0))
        let past = RecentPast(store) { now.withLock { $0 } }
        for retained in [0, 1 + random.below(18)] {
            if retained > 0 { _ = try await store.compact(to: ends[retained]) }
            for count in 0...20 {
                now.withLock { $0 = WallTime(seconds: RecentPast.seconds + Int64(count)) }
                let expected: Int64 = count > retained ? ends[count - 1] : 0
                #expect(try await past.start() == expected)
            }
        }
    }

    @Test func theGateTreatsAnOlderPastAsCompacted() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        let keys = ["busy", "quiet"].map { ResourceKind.service.key(namespace: "ns", name: $0) }
        let yesterday = WallTime.now().adding(seconds: -86_400)
        try await write(keys, at: yesterday, to: store)
        let old = store.revision
        try await write([keys[0]], at: yesterday, to: store)
        let recent = store.revision
        try await write(keys, at: .now(), to: store)
        let pipeline = WritePipeline(cache: ObjectCache(store: store), plugins: .standard)
        let gate = GatedStore(pipeline, for: .agent(node: "n1"))
        let all = ResourceKind.service.prefix()

        let refusal = await #expect(throws: StoreError.self) {
            _ = try await gate.range(RangeRequest(all, revision: old))
        }
        #expect(refusal?.code == .compacted)
        #expect(try await gate.range(RangeRequest(all, revision: recent)).keyValues.count == 2)

        // The watch that hosts share may skip an overwritten value instead of failing.
        let shared = gate.watch(WatchRequest(all, startRevision: old + 1))
        let events = (try? await shared.next().events) ?? []
        shared.cancel()
        #expect(events.allSatisfy { $0.keyValue.modRevision > recent })

        let cases: [(KeyRange, Int64, Bool)] = [
            (all, old, false), (.key(keys[0]), old, false), (.key(keys[1]), old, true),
            (all, recent, true),
        ]
        for (range, revision, isServed) in cases {
            let request = WatchRequest(range, startRevision: revision + 1, wantsPrevious: true)
            let watch = gate.watch(request)
            defer { watch.cancel() }
            do throws(StoreError) {
                while try await watch.next().events.isEmpty {}
                #expect(isServed)
            } catch {
                #expect(!isServed && error.code == .compacted)
            }
        }
    }
}
