import Basics
import ClusterView
import Documents
import Kinds
import NetworkBudget
import Objects
import Testing

struct SharedBudgetTests {
    private func claim(_ bytes: Int, _ namespace: String, _ age: Int) -> MemoryClaim {
        let metadata: JSON = ["namespace": .string(namespace), "name": .string("s\(age)")]
        let object = Object(kind: .service, json: ["metadata": metadata])
        return MemoryClaim(bytes, for: object, createdSeconds: Int64(age))
    }

    @Test func `What one party does not need goes to the others`() {
        #expect(fairShare(of: 100, among: [10, 90]) == nil)
        #expect(fairShare(of: 100, among: [10, 80, 500]) == 45)
        #expect(fairShare(of: -1, among: [1]) == 0)
    }

    @Test func `A grant leaves room for the next namespace`() {
        var grants = Grants()
        let answers = [("a", 50), ("a", 1), ("b", 26), ("b", 25)].map {
            grants.take($1, for: $0, of: 100)
        }
        grants.give(50, for: "a")
        let later = grants.take(25, for: "b", of: 100)
        #expect(answers == [true, false, false, true] && later)
    }

    @Test func `A namespace gives up its newest objects when another needs its share`() {
        let budget = SharedBudget(limitBytes: 128)
        let one = budget.account(.rules, ifRefused: "It is off")
        let other = budget.account(.rules, ifRefused: "")
        let (old, new, late) = (claim(30, "a", 1), claim(30, "a", 2), claim(20, "b", 3))
        one.claim([new, old])
        other.claim([late])
        #expect(one.takeTurned() == [new.object] && budget.connectionBytes == 78)
        #expect(budget.warnings.map(\.regarding) == [new.object])
        other.claim([], replacing: [late.object])
        #expect(one.takeTurned() == [new.object] && budget.warnings.isEmpty)
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func `Any order of claims gives the same fair result within the limit`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let account = SharedBudget(limitBytes: 2_048).account(.rules, ifRefused: "")
        var claims: [ObjectReference: MemoryClaim] = [:]
        var refused: Set<ObjectReference> = []
        for _ in 0..<200 {
            let bytes = random.chance(1, in: 40) ? Int.max / 8 : random.below(200)
            let new = claim(bytes, "n\(random.below(4))", random.below(5))
            claims[new.object] = random.chance(1, in: 2) ? nil : new
            account.claim(claims[new.object] == nil ? [] : [new], replacing: [new.object])
            let stale = account.takeTurned().union([new.object])
            refused = refused.subtracting(stale).union(stale.filter(account.refuses))

            let fresh = SharedBudget(limitBytes: 2_048).account(.rules, ifRefused: "")
            fresh.claim(Array(claims.values))
            #expect(refused == Set(claims.keys.filter(fresh.refuses)))
            let used = claims.values.reduce(0) { $0 + (refused.contains($1.object) ? 0 : $1.bytes) }
            #expect(used <= 1_024 && account.budget.connectionBytes == 2_048 - used)
            for object in refused {
                let own = claims.values.filter { $0.object.namespace == object.namespace }
                #expect(own.reduce(0) { $0 + $1.bytes } > 256)
            }
        }
    }
}
