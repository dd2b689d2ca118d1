import Basics
import History
import Store
import TestSupport
import Testing

struct RareVersionsTests {
    @Test(arguments: 0..<6) func theyAreWhatWasWritten(seed: Int) async throws {
        let store = try KeyspaceStore()
        defer { store.close() }
        var random = SeededRandom(seed: UInt64(seed))
        let key: Bytes = [200]
        var written: [KeyValue] = []
        var newest: Int64 = 0
        for number in 0..<120 {
            var mutations: [CommitRequest.Mutation] = (0...random.below(20)).map {
                .put(key: [1, UInt8($0)], value: [], lease: 0)
            }
            let put = CommitRequest.Mutation.put(key: key, value: [UInt8(number)], lease: 0)
            // An etcd client can delete the key, and a plugin can put it anywhere in a commit.
            switch number {
            case 20: mutations.append(.delete(key: key))
            case 100: mutations.append(put)
            default: if random.below(3) == 0 { mutations.insert(put, at: 0) }
            }
            _ = try await store.commit(CommitRequest(mutations: mutations))
            let now = try await store.range(RangeRequest(.key(key)))
            written += now.keyValues.filter { $0.modRevision > newest }
            newest = now.revision
        }
        var answers = 0
        for _ in 0..<200 {
            let low = Int64(random.below(Int(newest)))
            let high = min(newest, low + 1 + Int64(random.below(300)))
            guard let found = try await store.rareVersions(of: key, after: low, through: high)
            else { continue }
            #expect(found == written.filter { $0.modRevision > low && $0.modRevision <= high })
            answers += 1
        }
        #expect(answers > 60)
    }
}
