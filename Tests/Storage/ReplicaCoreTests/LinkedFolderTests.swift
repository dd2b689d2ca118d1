import Basics
import Host
import Keyspace
import ReplicaCore
import TestSupport
import Testing

/// A replica's folders may be links to places that hold other files too.
@Suite struct LinkedFolderTests {
    private static let folders: [String] = ["keyspace", "log", "snapshots"]
    private let scratch = TemporaryDirectory()
    private var directory: ReplicaDirectory { ReplicaDirectory(scratch.path + "/replica-1") }

    init() throws {
        try scratch.makeDirectory("replica-1")
        for name in Self.folders + ["keyspace.damaged", "keyspace.new"] {
            try scratch.makeDirectory(name)
            try scratch.write(name + "/notes", [1])
            try Files.symbolicLink("\(directory.path)/\(name)", to: "\(scratch.path)/\(name)")
        }
    }

    private func expectUntouched() throws {
        for name in Self.folders + ["keyspace.damaged", "keyspace.new"] {
            #expect(try scratch.read(name + "/notes") == [1])
        }
        for name in Self.folders { #expect(Files.linkTarget("\(directory.path)/\(name)") != nil) }
    }

    @Test func `A rebuild and a snapshot replace only the keyspace's files`() throws {
        let first = try CoreFixture(voters: 1, in: scratch)
        let put = PutRequest(key: [1], value: [2])
        try first.step([first.write(.transaction(TransactionRequest(success: [.put(put)])))])
        let header = try directory.saveSnapshot(
            of: try #require(first.environment.keyspace), clusterID: 7)
        first.end()
        try KeyspaceMark.damaged("by the test").write(directory: directory.keyspace)
        let damaged: [UInt64]? = Files.identity(scratch.path + "/keyspace/data.mdb")
        let second = try CoreFixture(voters: 1, in: scratch)
        #expect(second.environment.keyspace?.revision == 2)
        second.end()
        #expect(Files.identity(directory.damagedKeyspace + "/data.mdb") == damaged)
        try expectUntouched()
        let replaced: Keyspace = try directory.replaceKeyspace(
            bySnapshot: directory.snapshot(index: header.index),
            try #require(try directory.readIdentity()), options: Keyspace.Options())
        defer { replaced.stop() }
        #expect(replaced.revision == 2)
        #expect(!FileSystem.exists(directory.keyspacePrepared(index: header.index)))
        try expectUntouched()
    }

    @Test(arguments: folders) func `A link that leads nowhere stops the start`(name: String) throws
    {
        try CoreFixture(voters: 1, in: scratch).end()
        try Files.rename("\(scratch.path)/\(name)", to: scratch.path + "/away")
        let failure = #expect(throws: ReplicaFailure.self) {
            try CoreFixture(voters: 1, in: scratch)
        }
        #expect(failure?.exitCode == 1)
        #expect(failure?.description.contains("link to \(scratch.path)/\(name), which") == true)
        try Files.rename(scratch.path + "/away", to: "\(scratch.path)/\(name)")
        try expectUntouched()
    }
}
