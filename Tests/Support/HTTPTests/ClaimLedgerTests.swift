import Basics
import HTTP
import Testing

@Suite struct ClaimLedgerTests {
    /// The same rules on one array, in the order of renewal.
    private struct Model {
        let limit: Int
        var claims: [(id: UInt64, account: String, bytes: Int, isFirm: Bool)] = []

        func sum(_ account: String? = nil, firm: Bool = false) -> Int {
            claims.filter { $0.account == account ?? $0.account && ($0.isFirm || !firm) }
                .reduce(0) { $0 + $1.bytes }
        }

        mutating func release(_ id: UInt64) { claims.removeAll { $0.id == id } }

        mutating func hold(_ id: UInt64, _ bytes: Int, _ account: String, _ isFirm: Bool)
            -> [UInt64]?
        {
            release(id)
            guard sum(account, firm: true) + bytes <= limit - sum(firm: true) else { return nil }
            var evicted: [UInt64] = []
            while sum() + bytes > limit {
                let loose = Dictionary(grouping: claims.filter { !$0.isFirm }) { $0.account }
                let ranks: [(Int, UInt64)] = loose.map { (-sum($0.key), $0.value[0].id) }
                let victim = ranks.sorted { $0 < $1 }[0].1
                release(victim)
                evicted.append(victim)
            }
            claims.append((id, account, bytes, isFirm))
            return evicted
        }
    }

    @Test(arguments: 1...30 as ClosedRange<UInt64>)
    func `Random claims follow the model and stay within the limit`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let limit = 50 + random.below(400)
        var (ledger, model) = (ClaimLedger(limitBytes: limit), Model(limit: limit))
        var (evictions, refusals) = (0, 0)
        for _ in 0..<2000 {
            let id = UInt64(random.below(60))
            if random.chance(1, in: 5) {
                ledger.release(id)
                model.release(id)
            } else {
                let bytes = 1 + random.below(random.chance(1, in: 10) ? limit + 9 : 20)
                let (account, isFirm) = ("\(random.below(5))", random.chance(1, in: 6))
                let evicted = ledger.hold(id, bytes: bytes, account: account, isFirm: isFirm)
                let expected = model.hold(id, bytes, account, isFirm)
                try #require(evicted == expected)
                evictions += evicted?.count ?? 0
                refusals += evicted == nil ? 1 : 0
            }
            try #require(ledger.usedBytes == model.sum() && ledger.usedBytes <= limit)
        }
        #expect(evictions > 0 && refusals > 0)
        for id in 0..<60 { ledger.release(UInt64(id)) }
        #expect(ledger.hold(0, bytes: limit, account: "0", isFirm: true) == [])
    }

    @Test func `A flood evicts neither a modest account nor its own upload that advances`() {
        var ledger = ClaimLedger(limitBytes: 100)
        _ = ledger.hold(0, bytes: 30, account: "other", isFirm: false)
        for id in 2..<100 as Range<UInt64> {
            #expect(ledger.hold(1, bytes: 10, account: "flood", isFirm: false) == [])
            let evicted = ledger.hold(id, bytes: 20, account: "flood", isFirm: false)
            #expect(evicted == (id < 5 ? [] : [id - 3]))
        }
    }

    @Test(arguments: 1...30 as ClosedRange<UInt64>)
    func `Competing claims are taken only from the largest account`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var (ledger, model) = (ClaimLedger(limitBytes: 200), Model(limit: 200))
        for _ in 0..<500 {
            let (id, account) = (UInt64(random.below(60)), "\(random.below(5))")
            let bytes = 1 + random.below(random.chance(1, in: 10) ? 200 : 20)
            model.release(id)
            model.claims.append((id, account, bytes, false))
            for victim in ledger.compete(id, bytes: bytes, account: account) {
                let loser = model.claims.first { $0.id == victim }?.account
                let most = (0..<5).map { model.sum("\($0)") }.max()
                try #require(model.sum() > 200 && model.sum(loser) == most)
                model.release(victim)
            }
            try #require(ledger.usedBytes == model.sum() && ledger.usedBytes <= 200)
        }
        #expect(ledger.compete(99, bytes: .max, account: "0") == [99])
    }

    @Test func `Firm claims leave room for the next account`() {
        var ledger = ClaimLedger(limitBytes: 64)
        for (account, total) in [32, 48, 56].enumerated() {
            for id in 0..<99 {
                _ = ledger.hold(
                    UInt64(account * 100 + id), bytes: 1, account: "\(account)", isFirm: true)
            }
            #expect(ledger.usedBytes == total)
        }
        #expect(ledger.hold(999, bytes: .max, account: "0", isFirm: false) == nil)
    }
}
