import Basics
import Documents
import Keyspace
import KeyspaceInspection
import Testing

struct DiffTests {
    /// What `diff` prints, as it follows from all retained changes.
    private func expected(_ all: [KeyspaceInspector.Change], from: Int64, to: Int64) -> [JSON] {
        var seen: Set<Bytes> = []
        return all.map(\.key).filter { seen.insert($0).inserted }.compactMap { key in
            let sides = [from, to].map { end in all.last { $0.key == key && $0.revision <= end } }
            let puts: [JSON] = sides.map {
                $0?.isDelete == false ? .integer($0?.revision ?? 0) : .null
            }
            guard puts[0] != puts[1] else { return nil }
            return [.string(key.readable), .integer(sides[1]?.revision ?? 0), puts[0], puts[1]]
        }
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func theChangesBetweenRevisionsAreThoseOfTheWholeHistory(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let long = String(repeating: "k", count: 600)
        let keys: [String] = ["a", "a\0", "ab", "z", long + "1", long + "2", long + "3"]
        let commands: [Command] = (0..<40).map { _ in
            let chosen = keys.shuffled(using: &random).prefix(1 + random.below(3))
            let mutations: [CommitRequest.Mutation] = chosen.map { key in
                random.chance(1, in: 4)
                    ? .delete(key: Bytes(key.utf8))
                    : .put(key: Bytes(key.utf8), value: [UInt8(random.below(256))], lease: 0)
            }
            return .commit(CommitRequest(mutations: mutations))
        }
        let sample = try Sample(commands + (seed == 1 ? [] : [.compact(Int64(random.below(30)))]))
        var all: [KeyspaceInspector.Change] = []
        let (oldest, newest): (Int64, Int64)
        do {
            let inspector = try KeyspaceInspector(directory: sample.keyspace)
            try inspector.changes(.all) { all.append($0) }
            let state = try inspector.summary().state
            (oldest, newest) = (state.compactRevision, state.revision)
            #expect(try inspector.changes(from: oldest, to: newest, changesMax: 3) == nil)
        }
        for from in oldest...newest {
            let to: Int64 = min(newest, from + [0, 1, 2, 9, 99][random.below(5)])
            let path: String = from % 16 == 0 ? sample.snapshot : sample.keyspace
            let dumped = try Dumped(path, "diff", "\(from)", "\(to)", "--json")
            let found: [JSON] = try dumped.documents().map { line in
                .array(["key", "revision", "before", "after"].map { line[$0] ?? .null })
            }
            #expect(dumped.code == 0)
            #expect(found == expected(all, from: from, to: to), "\(from) to \(to)")
        }
    }

    @Test(arguments: [50, 500])
    func adjacentRevisionsReadOneChangeInAStoreOfAnySize(count: Int) throws {
        let sample = try Sample((0..<count).flatMap { [put("key-\($0)", [1]), put("hot", [2])] })
        let inspector = try KeyspaceInspector(directory: sample.keyspace)
        let found = try inspector.changes(from: 40, to: 41, changesMax: 100)
        #expect(found?.map(\.revision) == [39, 41])
        #expect(inspector.changesWalked == 1)
    }
}
