import Basics
import KernelState
import Kinds
import Testing

struct RuleLedgerTests {
    private let tables = ["a", "b", "c"].map { TableName(.ipv4, $0) }
    private let start = MonotonicTime(nanoseconds: 0)

    @Test(arguments: 0..<200 as Range<UInt64>)
    func `No foreign change is missed, and own writes alone raise no alarm`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var generation = UInt32.max - 5
        var ledger = RuleLedger(generation: generation)
        for _ in 0..<20 {
            let before = tables.map { ledger.version(of: $0) }
            let written = tables.filter { _ in random.chance(1, in: 2) }
            let succeeded = written.filter { _ in random.chance(3, in: 4) }
            let foreign = tables.filter { _ in random.chance(1, in: 5) }
            var hasLost = false
            for table in written { ledger.beginWrite([table]) }
            for table in (succeeded + foreign).shuffled(using: &random) {
                generation &+= 1
                if random.chance(1, in: 4) {
                    ledger.recordLoss(now: start)
                    hasLost = true
                } else {
                    ledger.record(transaction: generation, on: [table])
                }
                ledger.settle(now: start) { generation }
            }
            for table in written {
                ledger.endWrite([table], succeeded: succeeded.contains(table))
                ledger.settle(now: start) { generation }
            }
            let suspected = zip(tables, before).filter { ledger.version(of: $0.0) != $0.1 }.map(\.0)
            #expect(suspected == (hasLost && !foreign.isEmpty ? tables : foreign))
        }
    }

    @Test func `A write that hangs does not hide lost events`() {
        var ledger = RuleLedger(generation: 1)
        let before = ledger.version(of: tables[1])
        ledger.beginWrite([tables[0]])
        ledger.recordLoss(now: start)
        ledger.settle(now: start.advanced(milliseconds: 5_000)) { 2 }
        let after = ledger.version(of: tables[1])
        #expect(after != before)
    }
}
