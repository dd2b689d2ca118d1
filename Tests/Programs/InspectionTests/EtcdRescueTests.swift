import Basics
import Documents
import Host
import Keyspace
import TestSupport
import Testing

/// Damage other than zeroed pages, which test_dump_rescue.py tries on a real etcd's files.
@Suite struct EtcdRescueTests {
    @Test(arguments: UInt64(1)...4)
    func damagedHeadersAndTablesNeverGiveACertainWrongValue(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let sample = try Sample(
            (0..<80).map { put("k\(random.below(30))", Bytes(repeating: 33 + $0, count: 400)) })
        let right = try Dumped(sample.database, "export").documents()
        let whole = try Files.read(sample.database)
        for round in 0..<25 {
            var bytes = whole
            let place = random.below(bytes.count / 4096) * 4096 + random.below(1 << (4 + round % 4))
            for offset in 0...random.below(8) {
                bytes[place + offset] ^= UInt8(1 + random.below(255))
            }
            try Files.write(bytes, to: sample.database)
            let found = try Dumped(sample.database, "export")
            let shown = try found.documents()
            #expect(found.code == 1 && shown.count >= right.count - 9, "at \(place)")
            #expect(
                shown.allSatisfy { $0["may_be_stale"] != nil || right.contains($0) }, "at \(place)")
            let target = "\(sample.database).\(round)"
            let repair = try Dumped(sample.database, "repair", target, "--yes")
            let saved = try Dumped(target + "/repaired.snapshot", "export").documents()
            #expect(saved.allSatisfy { right.contains($0) }, "at \(place)")
            #expect(repair.code == 3 || repair.code == 0 && saved == right, "at \(place)")
            #expect(try Dumped(target + "/repaired.snapshot", "verify").code == 0, "at \(place)")
        }
    }

    @Test func valuesOfZerosAreNoDamage() throws {
        let sample = try Sample(
            (0..<9).map { put("k\($0)", Bytes(repeating: 0, count: 3000 * $0)) })
        let right = try Dumped(sample.keyspace, "export")
        // As a member's file, which has no hash to vouch for them.
        try Files.write(Bytes(try Files.read(sample.database).dropLast(32)), to: sample.database)
        #expect(try Dumped(sample.database, "export") == right)
    }
}
