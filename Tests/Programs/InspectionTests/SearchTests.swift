import Basics
import Documents
import EtcdAPI
import Host
import Keyspace
import KeyspaceInspection
import Testing

@Suite struct SearchTests {
    private let keys = ["a", "ab", "b", String(repeating: "k", count: 2500), "never"]

    private func sample(seed: UInt64, changesMax: Int) throws -> Sample {
        var random = SeededRandom(seed: seed)
        var commands: [Command] = (0..<14).map { _ in
            let chosen = keys.dropLast().shuffled(using: &random).prefix(
                1 + random.below(changesMax))
            let mutations: [CommitRequest.Mutation] = chosen.map { key in
                let value = Bytes(
                    repeating: UInt8(random.below(256)), count: random.below(3) * 1500)
                return random.chance(1, in: 4)
                    ? .delete(key: Bytes(key.utf8))
                    : .put(key: Bytes(key.utf8), value: value, lease: 0)
            }
            return .commit(CommitRequest(mutations: mutations))
        }
        commands.append(.compact(Int64(random.below(9))))
        return try Sample(commands)
    }

    /// etcd has no commits of several revisions, so its file is compared where there are none.
    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func aSearchFindsWhatTheKeyspaceHasAtEveryRevision(seed: UInt64) throws {
        let isOfEtcd = seed > 4
        let sample = try sample(seed: seed, changesMax: isOfEtcd ? 1 : 3)
        let plain = try KeyspaceInspector(directory: sample.keyspace)
        for revision in try 0...plain.summary().state.revision + 1 {
            for key in keys.map({ Bytes($0.utf8) }) {
                var found: Result<KeyValue?, StoreError> = .success(nil)
                func take(_ change: SnapshotHistory.Change) {
                    found = .success(change.isDelete ? nil : change.keyValue)
                }
                do {
                    if isOfEtcd {
                        try EtcdDatabase.changes(
                            sample.database, in: .key(key), upTo: revision, take)
                    } else {
                        try SnapshotSearch(sample.snapshot).changes(
                            in: .key(key), upTo: revision, take)
                    }
                } catch let error as StoreError {
                    found = .failure(error)
                }
                #expect(try found == plain.get(key, revision: revision), "revision \(revision)")
            }
        }
    }

    @Test(arguments: 1...2 as ClosedRange<UInt64>)
    func everyKindOfFileGivesTheSameAnswers(seed: UInt64) throws {
        let sample = try sample(seed: seed, changesMax: 3)
        for action in keys.dropLast().flatMap({ [["get", $0], ["history", $0]] }) + [["hash"]] {
            let plain = try Dumped([sample.keyspace, "--json"] + action)
            for file in [sample.snapshot, sample.backup, sample.database] {
                #expect(try Dumped([file, "--json"] + action) == plain)
            }
        }
    }

    @Test func aSpoiltFileNeverPassesOrGivesAWrongAnswerInSilence() throws {
        let sample = try Sample((0..<60).map { put("k\($0 % 7)", "value \($0)".utf8) })
        let right = try Dumped(sample.keyspace, "get", "k3")
        var random = SeededRandom(seed: 1)
        for file in [sample.snapshot, sample.backup, sample.database] {
            let whole = try Files.read(file)
            for round in 0..<10 {
                var bytes = whole
                let place = random.below(bytes.count)
                if round < 5 { bytes[place] ^= 4 } else { bytes.removeSubrange(place...) }
                try Files.write(bytes, to: file)
                #expect(try Dumped(file, "verify").code != 0)
                let found = try Dumped(file, "get", "k3")
                #expect(found == right || found.code != 0)
            }
        }
    }

    @Test func aComparisonOverSeveralBatchesNamesEveryDifference() throws {
        var random = SeededRandom(seed: 1)
        let first = (0..<700).map { put("k\($0 * 2)", [1]) }
        var (later, expected): ([Command], [String: String]) = ([], [:])
        for number in 0..<1500 where random.chance(1, in: 2) {
            let (key, value) = ("k\(number)", random.below(3))
            let isOld = number < 1400 && number.isMultiple(of: 2)
            expected[key] = isOld ? ["removed", "rewritten", "changed"][value] : "added"
            let deletion = CommitRequest(mutations: [.delete(key: Bytes(key.utf8))])
            later.append(isOld && value == 0 ? .commit(deletion) : put(key, [UInt8(value)]))
        }
        let (old, new) = (try Sample(first), try Sample(first + later))
        let found = try Dumped(old.keyspace, "compare", new.keyspace, "--json")
        let lines = try found.documents().dropLast().map { [$0["key"], $0["change"]] }
        #expect(found.code == 3)
        #expect(
            lines == expected.sorted(by: <).map { [JSON.string($0.key), JSON.string($0.value)] })
        #expect(try Dumped(old.keyspace, "compare", new.keyspace, "--revision", "701").code == 0)
    }
}
