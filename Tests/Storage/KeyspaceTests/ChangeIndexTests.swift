import Basics
import Keyspace
import Testing

struct ChangeIndexTests {
    /// The model has every change, as a watch delivers them.
    @Test(arguments: 0..<12) func changesAgreeWithTheModel(seed: Int) throws {
        let fixture = try Fixture {
            $0.compactionRecordsPerApply = 3
            $0.buffer.defersCommits = seed % 3 > 0
            if seed % 2 == 1 { $0.packing = .eager }
        }
        var operations = RandomOperations(random: SeededRandom(seed: UInt64(seed)))
        var model = Model()
        var (answered, found) = (0, 0)
        for step in 0..<400 {
            switch operations.random.below(step < 200 ? 40 : 39) {
            case 0..<20:
                let request = operations.commit(model)
                _ = model.apply(request)
                try fixture.apply(.commit(request))
            case 20..<39:
                let request = operations.transaction(model)
                _ = model.apply(request)
                try fixture.apply(.transaction(request))
            default:
                let revision = operations.revision(model)
                _ = model.compact(revision)
                try fixture.apply(.compact(revision))
            }
            try fixture.keyspace.packStep()
            let ranges = (0...operations.random.below(3)).map { _ in operations.range() }
            let (low, high) = (operations.revision(model), operations.revision(model))
            let stepsMax = operations.random.chance(1, in: 2) ? 30 : 10_000
            let result = fixture.keyspace.changes(
                ChangeRequest(ranges, after: low, through: high, stepsMax: stepsMax))
            guard high <= model.revision, low >= model.compactRevision else {
                #expect(throws: StoreError.self) { try result.get() }
                continue
            }
            guard let changes = try result.get() else {
                #expect(stepsMax == 30)
                continue
            }
            let end = model.changes.first { $0.revision == high }?.commitEnd ?? high
            let expected: [KeyChange] = model.changes.compactMap { change in
                let key = change.event.keyValue.key
                guard low < high, low < change.revision, change.revision <= end,
                    ranges.contains(where: { $0.contains(key) })
                else { return nil }
                return KeyChange(
                    key: key, revision: change.revision, isDeletion: change.event.kind == .delete)
            }
            #expect(Set(changes) == Set(expected), "step \(step)")
            #expect(changes.map(\.revision) == expected.map(\.revision), "step \(step)")
            (answered, found) = (answered + 1, found + changes.count)
        }
        #expect(answered > 100 && found > 100)
    }

    @Test func theCostIsThatOfTheKeysOrOfTheRevisions() throws {
        let fixture = try Fixture()
        let first = try fixture.put("a/gone", "1")
        for number in 0..<500 { try fixture.put("b/\(number)", "1") }
        let last = try fixture.delete("a/gone")
        func revisions(_ prefix: String, after low: Int64) throws -> [Int64]? {
            let request = ChangeRequest([.prefix(prefix)], after: low, through: last, stepsMax: 5)
            return try fixture.keyspace.changes(request).get()?.map(\.revision)
        }
        #expect(try revisions("a/", after: first - 1) == [first, last])
        #expect(try revisions("b/", after: last - 3) == [last - 2, last - 1])
        #expect(try revisions("b/", after: first) == nil)
    }
}
