import ArgumentParser
import Backup
import Basics
import Documents
import EtcdAPI
import Host
import Inspection
import Keyspace
import TestSupport

/// One state as a keyspace, a snapshot, a backup and a database of etcd.
struct Sample {
    private let folder: TemporaryDirectory

    var keyspace: String { folder.path + "/keyspace" }
    var snapshot: String { folder.path + "/snapshot" }
    var backup: String { folder.path + "/backup" }
    var database: String { folder.path + "/db" }

    init(_ commands: [Command]) throws {
        folder = TemporaryDirectory()
        try Files.makeDirectories(keyspace)
        let store = try Keyspace.open(directory: keyspace)
        defer { store.stop() }
        _ = try store.apply(
            zip(1..., commands).map { AppliedEntry(index: $0, term: 1, command: $1) })
        while try store.compactStep(records: 1000) {}
        try SnapshotFile.save(store.snapshot(clusterID: 1), to: snapshot)
        try EtcdDatabase.write(snapshot: snapshot, to: database)
        let header = BackupFile.Header(
            clusterID: 1, revision: store.revision, createdMilliseconds: 1, server: "",
            volumeNodes: [])
        try BackupFile.save(
            header, members: [.setting("cluster.json"), .snapshot], to: backup,
            open: { member in
                var rest = member == .snapshot ? try Files.read(snapshot)[...] : []
                return {
                    defer { rest = rest.dropFirst(333) }
                    return rest.isEmpty ? nil : Bytes(rest.prefix(333))
                }
            })
    }
}

func put(_ key: String, _ value: some Sequence<UInt8>) -> Command {
    .commit(CommitRequest(mutations: [.put(key: Bytes(key.utf8), value: Bytes(value), lease: 0)]))
}

struct Dumped: Equatable {
    var code: Int32
    var text: String

    init(_ arguments: String...) throws { try self.init(arguments) }

    init(_ arguments: [String]) throws {
        var bytes: Bytes = []
        code = try DumpCommand.parse(arguments).run { bytes += $0 }
        text = String(decoding: bytes, as: UTF8.self)
    }

    func documents() throws -> [JSON] {
        try text.split(separator: "\n").map { try JSON.parse(Bytes($0.utf8)) }
    }
}
