import Basics
import Documents
import Host
import Keyspace
import TestSupport
import Testing

/// `repair` of Martlet's own files where no log helps. test_dump.py has those with a log.
@Suite struct StoreRescueTests {
    private func delete(_ key: String) -> Command {
        .commit(CommitRequest(mutations: [.delete(key: Bytes(key.utf8))]))
    }

    private func keys(_ path: String) throws -> Set<String> {
        Set(
            try Dumped(path, "keys", "", "--json").documents().compactMap { $0["key"]?.stringValue }
        )
    }

    /// Deletes a tenth of its keys on the way, and fills several chunks of a snapshot.
    private func filled(_ random: inout SeededRandom) throws -> Sample {
        var commands: [Command] = []
        for number in 0..<200 {
            commands.append(put("k\(number)", (0..<6000).map { _ in UInt8(random.below(256)) }))
            if number >= 100, number % 5 == 0 { commands.append(delete("k\(number - 100)")) }
        }
        return try Sample(commands)
    }

    @Test func `A damaged snapshot's deleted keys are only in the second file`() throws {
        var random = SeededRandom(seed: 1)
        let sample = try filled(&random)
        let right = try keys(sample.snapshot)
        #expect(try Dumped(sample.snapshot, "repair", sample.snapshot + ".0", "--yes").code == 0)
        let whole = try Files.read(sample.snapshot)
        var flipped = whole
        flipped[whole.count * 6 / 10] ^= 1
        for (round, bytes) in zip(1..., [flipped, Bytes(whole.prefix(whole.count * 6 / 10))]) {
            try Files.write(bytes, to: sample.snapshot)
            let target = "\(sample.snapshot).\(round)"
            #expect(try Dumped(sample.snapshot, "repair", target, "--yes").code == 3)
            let saved = try keys(target + "/repaired.snapshot")
            let all = try keys(target + "/with-doubtful-keys.snapshot")
            #expect(saved.isSubset(of: right) && saved.contains("k199") == (round == 1))
            #expect(saved.isSubset(of: all) && all.contains("k1") && !all.isSubset(of: right))
        }
        // Only the trailer is cut.
        try Files.write(Bytes(whole.dropLast(3)), to: sample.snapshot)
        #expect(try Dumped(sample.snapshot, "repair", sample.snapshot + ".3", "--yes").code == 0)
        #expect(try keys(sample.snapshot + ".3/repaired.snapshot") == right)
    }

    @Test(arguments: UInt64(1)...3)
    func `A keyspace's lost pages bring no deleted key back`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let sample = try Sample(
            (0..<150).map { put("k\($0)", Bytes(repeating: UInt8($0), count: 100)) }
                + (0..<75).map { delete("k\($0 * 2)") })
        let right = try keys(sample.keyspace)
        let file = sample.keyspace + "/data.mdb"
        let whole = try Files.read(file)
        let used = (2..<whole.count / 4096).filter { whole[$0 * 4096] != 0 }
        var partial = 0
        for round in 0..<12 {
            var bytes = whole
            for _ in 0...round % 3 {
                let start = used[random.below(used.count)] * 4096
                bytes.replaceSubrange(start..<start + 4096, with: Bytes(repeating: 0, count: 4096))
            }
            try Files.write(bytes, to: file)
            let target = "\(sample.snapshot).\(round)"
            let code = try Dumped(sample.keyspace, "repair", target, "--yes").code
            let saved = try keys(target + "/repaired.snapshot")
            #expect(saved.isSubset(of: right), "round \(round)")
            #expect(code == 3 || code == 0 && saved == right, "round \(round)")
            if code == 3 { partial += 1 }
        }
        #expect(partial > 0)
    }

    @Test func `A store whose users are lost stays closed`() throws {
        let root = AuthState.root
        let sample = try Sample([
            put("a", "1".utf8), .auth(.addUser(root, passwordHash: Bytes("needle".utf8))),
            .auth(.grantRole(user: root, role: root)), .auth(.enable(secret: [1])),
        ])
        let file = sample.keyspace + "/data.mdb"
        try Files.write(
            try Files.read(file).replacing("needle".utf8, with: "noodle".utf8), to: file)
        let target = sample.snapshot + ".saved"
        #expect(try Dumped(sample.keyspace, "repair", target, "--yes").code == 3)
        let users = try Dumped(target + "/repaired.snapshot", "users").text
        #expect(users.hasPrefix("authentication is on\nuser  root\n"))
        #expect(try Files.read(target + "/root-password").count == 65)
        #expect(try keys(target + "/repaired.snapshot") == ["a"])
    }
}
