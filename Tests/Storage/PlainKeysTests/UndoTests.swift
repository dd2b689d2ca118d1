import Basics
import PlainKeys
import Store
import TestSupport
import Testing

struct UndoPlannerTests {
    private func state(_ random: inout SeededRandom) -> [KeyValue] {
        let alphabet: Bytes = [0, 1, 0x61, 0xff]
        var keys: Set<Bytes> = []
        for _ in 0..<random.below(40) {
            keys.insert([0x70] + (0..<random.below(4)).map { _ in alphabet[random.below(4)] })
        }
        return keys.sorted(by: isOrderedBefore).map { key in
            KeyValue(
                key: key, value: Bytes(repeating: 1, count: [0, 1, 2, 300][random.below(4)]),
                createRevision: 1, modRevision: Int64(1 + random.below(50)), version: 1,
                lease: [0, 0, 0, 7, 8][random.below(5)])
        }
    }

    /// Gives the planner pages of random sizes, some of them empty.
    private func plan(
        _ past: [KeyValue], _ present: [KeyValue], _ limits: BatchLimits,
        _ random: inout SeededRandom
    ) -> (steps: [UndoStep], batches: [UndoBatch]) {
        var planner = UndoPlanner(.prefix([0x70]), limits: limits)
        var rest: [UndoPlanner.Side: [KeyValue]] = [.past: past, .present: present]
        var (steps, batches): ([UndoStep], [UndoBatch]) = ([], [])
        while let output: UndoPlanner.Output = planner.next() {
            switch output {
            case .step(let step): steps.append(step)
            case .batch(let batch): batches.append(batch)
            case .needs(let side):
                let (all, count): ([KeyValue], Int) = (rest[side] ?? [], random.below(6))
                planner.take(all.isEmpty ? nil : Array(all.prefix(count)), of: side)
                rest[side] = Array(all.dropFirst(count))
            }
        }
        return (steps, batches)
    }

    private func contents(_ state: [KeyValue]) -> [Bytes: Content] {
        Dictionary(
            uniqueKeysWithValues: state.map { ($0.key, Content(value: $0.value, lease: $0.lease)) })
    }

    @Test func thePlanAgreesWithAPlainModel() {
        var kinds: Set<UndoStep.Kind> = []
        for seed: UInt64 in 0..<500 {
            var random = SeededRandom(seed: seed)
            let (past, present): ([KeyValue], [KeyValue]) = (state(&random), state(&random))
            let limits = BatchLimits(writes: 1 + random.below(12), bytes: 200 + random.below(900))
            let (steps, batches) = plan(past, present, limits, &random)

            let (old, new) = (contents(past), contents(present))
            var wanted: [Bytes: Content] = old
            var expected: [Bytes: UndoStep.Kind] = [:]
            for key in Set(old.keys).union(new.keys) where old[key] != new[key] {
                expected[key] = old[key] == nil ? .delete : new[key] == nil ? .create : .change
                if [old[key], new[key]].contains(where: { $0?.lease ?? 0 != 0 }) {
                    (expected[key], wanted[key]) = (.skip, new[key])
                }
            }
            #expect(steps.map(\.key) == expected.keys.sorted(by: isOrderedBefore), "seed \(seed)")
            #expect(steps.allSatisfy { $0.kind == expected[$0.key] }, "seed \(seed)")
            kinds.formUnion(expected.values)

            var result: [Bytes: Content] = new
            var end: KeyRange.End = .before([0x70])
            for batch in batches {
                #expect(end == .before(batch.range.start), "seed \(seed)")
                end = batch.range.end
                let size: Int = batch.writes.reduce(0) { $0 + ($1.value?.count ?? 0) }
                #expect((1...limits.writes).contains(batch.writes.count), "seed \(seed)")
                #expect(batch.writes.count == 1 || size <= limits.bytes, "seed \(seed)")
                for write in batch.writes {
                    let revision: Int64 = present.first { $0.key == write.key }?.modRevision ?? 0
                    #expect(write.expectedRevision == revision, "seed \(seed)")
                    #expect(batch.range.contains(write.key), "seed \(seed)")
                    result[write.key] = write.value.map { Content(value: $0, lease: write.lease) }
                }
            }
            #expect(batches.isEmpty || end == .before([0x71]), "seed \(seed)")
            #expect(result == wanted, "seed \(seed)")
        }
        #expect(kinds == Set(UndoStep.Kind.allCases))
    }
}

struct PrefixUndoTests {
    /// Calls a function before each page, with the number of pages that are left.
    private struct InterruptedPages: KeyPages {
        var pages: [[KeyValue]]
        let beforePage: (Int) async throws -> Void

        mutating func next() async throws -> [KeyValue]? {
            try await beforePage(pages.count)
            return pages.isEmpty ? nil : pages.removeFirst()
        }
    }

    /// Makes six keys and overwrites them. Returns the revision between the two.
    private func damage(_ store: KeyspaceStore) async throws -> Int64 {
        for number in 0..<6 { try await store.put("/a/\(number)", "good") }
        let revision: Int64 = store.revision
        for number in 0..<6 { try await store.put("/a/\(number)", "bad") }
        return revision
    }

    private func undo(
        _ store: KeyspaceStore, _ prefix: String = "/a/", to revision: Int64, _ writer: BatchWriter
    ) -> PrefixUndo {
        PrefixUndo(
            prefix: bytes(prefix), to: StorePages(store, .prefix(bytes(prefix)), at: revision),
            from: store.revision, writer: writer)
    }

    @Test(arguments: [true, false], ["/a/5", "/a/9"])
    func aWriteAfterThePreviewStopsAllOfIt(usesCommits: Bool, key: String) async throws {
        for writes in [2, 100] {
            let store = try KeyspaceStore()
            defer { store.close() }
            let good: Int64 = try await damage(store)
            var undo = undo(store, to: good, store.writer(usesCommits: usesCommits, writes: writes))
            let preview: PrefixUndo.Preview = try await undo.preview()
            try await store.put(key, "later")
            let before: Int64 = store.revision
            let conflict = await #expect(throws: PrefixUndo.Conflict.self) {
                try await undo.apply(preview)
            }
            #expect(conflict?.key == bytes(key))
            #expect(undo.written == 0 && store.revision == before)
        }
    }

    @Test(arguments: [true, false], ["/a/4", "/a/45", "deletion"])
    func aWriteBetweenBatchesLeavesPartialWorkThatCanBeFinished(usesCommits: Bool, key: String)
        async throws
    {
        let store = try KeyspaceStore()
        defer { store.close() }
        let good: Int64 = try await damage(store)
        let past: [KeyValue] = try await store.range(RangeRequest(.all, revision: good)).keyValues
        let (writer, start) = (store.writer(usesCommits: usesCommits, writes: 2), store.revision)
        // The last key is asked for after the second batch, and before the third.
        let pages = InterruptedPages(pages: past.map { [$0] }) { left in
            guard left == 1, store.revision > start else { return }
            try await key == "deletion" ? store.delete("/a/4") : store.put(key, "later")
        }
        var first = PrefixUndo(prefix: bytes("/a/"), to: pages, from: start, writer: writer)
        let preview: PrefixUndo.Preview = try await first.preview()
        #expect(preview.batches == 3)
        await #expect(throws: PrefixUndo.Conflict.self) { try await first.apply(preview) }
        #expect(first.written == 4 && first.uncertain == 0)
        let partial: [Bytes: Content] = try await store.contents()
        #expect(partial[bytes("/a/3")]?.value == bytes("good"))
        #expect(partial[bytes("/a/5")]?.value == bytes("bad"))
        #expect(partial[bytes(key)]?.value == (key == "deletion" ? nil : bytes("later")))

        var second = undo(store, to: good, writer)
        try await second.apply(try await second.preview())
        #expect(second.written == (key == "/a/45" ? 3 : 2))
        let values: [Bytes] = try await store.contents().values.map(\.value)
        #expect(values == Array(repeating: bytes("good"), count: 6))
    }

    @Test func thePreviewShowsTheLastWritesFirst() async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        let good: Int64 = try await damage(store)
        try await store.put("/a/2", "another client's")
        let preview = try await undo(store, to: good, try await BatchWriter(asking: store))
            .preview()
        #expect(
            preview.examples[.change]?.map(\.key) == ["/a/2", "/a/5", "/a/4", "/a/3"].map(bytes))
    }

    @Test(arguments: ["", "/", "/registry"])
    func aWiderPrefixIsRefusedIfReservedKeysAreOrWereUnderIt(prefix: String) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        let writer: BatchWriter = store.writer(usesCommits: true, writes: 10)
        try await store.put("/registry-of-mine", "1")
        let plain = undo(store, prefix, to: 1, writer)
        #expect(try await plain.preview().counts == [.delete: 1])
        try await store.put("/registry/pods/a/b", "1")
        let withPod: Int64 = store.revision
        let present = undo(store, prefix, to: 1, writer)
        await #expect(throws: ReservedPrefix.kubernetes) { try await present.preview() }
        try await store.delete("/registry/pods/a/b")
        let past = undo(store, prefix, to: withPod, writer)
        await #expect(throws: ReservedPrefix.kubernetes) { try await past.preview() }
    }
}
