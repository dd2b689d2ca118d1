import Basics
import Documents
import Host
import Keyspace
import Raft
import ReplicaCore
import TestSupport
import Testing
import WriteAheadLog

/// `verify` tries a start on links and a stand-in. The plain path opens the files themselves.
@Suite struct StartTrialTests {
    private let scratch = TemporaryDirectory()

    /// A replica with several segments and a snapshot.
    private func makeReplica(members: UInt64, isClean: Bool) throws -> ReplicaSettings {
        var settings = ReplicaSettings(
            directory: scratch.path, clusterID: 9, name: "m1",
            members: (1...members).map {
                ReplicaMember(id: $0, name: "m\($0)", peerHost: "", peerPort: 0)
            }, seed: 1)
        settings.isNewCluster = true
        settings.logSegmentBytes = 1 << 16
        let opened = try ReplicaOpening(settings).open()
        for index in UInt64(1)...12 {
            let command = put("k\(index % 5)", Bytes(repeating: UInt8(index), count: 15_000))
            try opened.log.append(
                hardState: HardState(term: 1, vote: 1, commit: index),
                entries: [Entry(term: 1, index: index, payload: command.encode())])
            try opened.log.sync()
            _ = try opened.keyspace.apply([AppliedEntry(index: index, term: 1, command: command)])
            guard index == 6 else { continue }
            _ = try opened.directory.saveSnapshot(of: opened.keyspace, clusterID: 9)
        }
        if isClean { try opened.keyspace.sync() }
        opened.log.close()
        opened.keyspace.stop()
        settings.isNewCluster = false
        return settings
    }

    private func contents() throws -> [String: Bytes] {
        var found: [String: Bytes] = [:]
        for folder in ["keyspace", "log", "snapshots"] {
            for name in try Files.entries("\(scratch.path)/\(folder)") where name != "lock.mdb" {
                found["\(folder)/\(name)"] = try scratch.read("\(folder)/\(name)")
            }
        }
        return found
    }

    private func verify() throws -> (code: Int32, start: JSON) {
        let found = try Dumped(scratch.path, "verify", "--json")
        let start = try found.documents().first { $0["part"] == .string("start") }
        return (found.code, try #require(start, "\(found.text)"))
    }

    @Test(arguments: UInt64(1)...30)
    func theTrialAgreesWithAnOpeningOfTheFilesThemselves(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let settings = try makeReplica(members: seed % 2 * 2 + 1, isClean: random.chance(1, in: 2))
        for (name, var bytes) in try contents().sorted(by: { $0.key < $1.key })
        where random.chance(1, in: name.hasPrefix("log") ? 6 : 3) {
            let (place, how) = (random.below(bytes.count), random.below(3))
            if how == 0 { bytes[place] ^= 4 } else { bytes.removeSubrange(place...) }
            try scratch.write(name, bytes)
            if how == 2 { Files.remove("\(scratch.path)/\(name)") }
        }
        let before = try contents()
        let (code, start) = try verify()
        let isUnchanged = try contents() == before
        let plain = ReplicaOpening.trial(settings)
        #expect(isUnchanged)
        #expect(start["outcome"] == .string(plain.kind.rawValue))
        #expect(start["reasons"] == .array(plain.reasons.map(JSON.string)))
        #expect(code != 0 || plain.kind == .opens)
    }

    @Test(arguments: [
        ("failed", "refuses"), ("removed", "refuses"), ("diverged", "catchesUp"),
        ("conflict", "waits"), ("keyspace/boot", "repairs"), ("cluster-version", "repairs"),
    ])
    func markersAreReported(file: String, outcome: String) throws {
        _ = try makeReplica(members: 3, isClean: true)
        #expect(try verify().code == 0)
        try scratch.write(file, Bytes("a reason\n".utf8))
        let (code, start) = try verify()
        #expect(code == 1)
        #expect(start["outcome"] == .string(outcome))
    }
}
