import Basics
import Restoring
import Testing

struct StoreAncestryTests {
    private typealias Write = (key: Bytes, value: Bytes?)

    private func writes(_ count: Int, _ random: inout SeededRandom) -> [Write] {
        (0..<count).map { _ in
            let value = Bytes(String(random.next()).utf8)
            return ([UInt8(random.below(12))], random.chance(1, in: 4) ? nil : value)
        }
    }

    /// Before `compacted`, only each key's last value stays.
    private func store(_ log: [Write], compacted: Int) -> StoreAncestry {
        var store = StoreAncestry(upTo: 39)
        for (revision, write) in log.enumerated() {
            let isReplaced = log[..<compacted].lastIndex { $0.key == write.key } != revision
            if revision < compacted, isReplaced || write.value == nil { continue }
            store.add(write.key, write.value, at: Int64(revision))
        }
        return store
    }

    @Test func onlyARollbackIsAContradiction() {
        for seed: UInt64 in 0..<200 {
            var random = SeededRandom(seed: seed)
            let log = writes(60, &random)
            let earlier = store(Array(log[..<40]), compacted: random.below(41))
            #expect(!store(log, compacted: random.below(61)).contradicts(earlier), "seed \(seed)")
            let forked = store(log[..<20] + writes(20, &random), compacted: random.below(41))
            #expect(store(log, compacted: random.below(41)).contradicts(forked), "seed \(seed)")
        }
    }
}
