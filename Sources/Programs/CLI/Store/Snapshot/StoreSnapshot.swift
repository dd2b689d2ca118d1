import ArgumentParser
import Backup
import Basics
import Documents
import Host
import HostFiles
import Inspection
import Keyspace

struct StoreSnapshot: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Save, check and restore snapshots.",
        subcommands: [
            StoreSnapshotSave.self, StoreSnapshotStatus.self, StoreSnapshotVerify.self,
            StoreSnapshotRestore.self,
        ])
}

/// Checks the flags that all commands have which create a store from earlier data.
func validateNewStore(replicas: Int?, bumpRevision: Int64) throws {
    if let replicas, ![1, 3, 5].contains(replicas) {
        throw ValidationError("--replicas is 1, 3 or 5, not \(replicas)")
    }
    guard bumpRevision >= 0, bumpRevision <= 1 << 40 else {
        throw ValidationError("--bump-revision is 0 to \(1 << 40)")
    }
}

/// As `InputPath.readable`, with the exit code of a snapshot that cannot be read.
private func readableSnapshot(_ name: String) throws(HostError) -> String {
    do { return try InputPath.readable(name) } catch {
        throw HostError("no snapshot can be read: \(error)", kind: .unreadableInput)
    }
}

/// Checks a snapshot file; a damaged one is one clear line.
func snapshotStatus(_ path: String) throws(HostError) -> SnapshotFile.Status {
    do {
        return try SnapshotFile.status(path)
    } catch {
        switch error.code {
        case .badSnapshot, .corrupt:
            throw HostError("the snapshot is damaged: \(error)")
        default: throw HostError("no snapshot can be read: \(error)", kind: .unreadableInput)
        }
    }
}

struct StoreSnapshotStatus: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Verify a snapshot file and print a summary.",
        discussion: "Exit codes: 0 valid, 1 damaged, 2 unreadable or not a snapshot.")

    private typealias Status = (header: SnapshotHeader, hash: UInt64, bytes: UInt64)

    @Argument(help: "A snapshot of Martlet or etcd, or an export.", completion: .file()) var file:
        String
    @Flag(help: "Print JSON, using etcdutl's field names where they exist.")
    var json = false
    @Option(
        name: [.customShort("w"), .customLong("write-out")], help: "Output format: table or json.")
    var writeOut = "table"

    func validate() throws {
        guard ["table", "simple", "json"].contains(writeOut) else {
            throw ValidationError("--write-out is table or json, not \(writeOut)")
        }
    }

    func run() throws {
        let status: Status = try read()
        print(json || writeOut == "json" ? text(of: status) : table(of: status))
    }

    private func read() throws(HostError) -> Status {
        let file: String = try readableSnapshot(self.file)
        if let etcd = try DatabaseStatus.read(file) {
            return (etcd.header, UInt64(etcd.hash), etcd.bytes)
        }
        let own: SnapshotFile.Status = try snapshotStatus(file)
        return (own.header, own.hash, own.bytes)
    }

    private func table(of status: Status) -> String {
        let header = status.header
        return CLI.table([
            [
                "HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "COMPACTED", "INDEX", "TERM",
                "CLUSTER", "MADE",
            ],
            [
                hexadecimal(status.hash), String(header.revision), String(header.keys),
                byteText(status.bytes), String(header.compactRevision), String(header.index),
                String(header.term), hexadecimal(header.clusterID),
                WallTime.text(milliseconds: header.createdMilliseconds),
            ],
        ])
    }

    private func text(of status: Status) -> String {
        let header = status.header
        let json: JSON = [
            "hash": .string(hexadecimal(status.hash)), "revision": .integer(header.revision),
            "totalKey": .integer(Int64(header.keys)), "totalSize": .integer(Int64(status.bytes)),
            "compactRevision": .integer(header.compactRevision),
            "index": .integer(Int64(clamping: header.index)),
            "term": .integer(Int64(clamping: header.term)),
            "clusterID": .string(hexadecimal(header.clusterID)),
            "createdMilliseconds": .integer(Int64(header.createdMilliseconds)),
        ]
        return String(decoding: json.bytes(), as: UTF8.self)
    }
}

struct StoreSnapshotVerify: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify", abstract: "Check every byte of a file that can be restored.",
        discussion: "Exit codes: 0 valid, 1 damaged, 2 unreadable or not a snapshot.")

    @Argument(
        help: "A snapshot of Martlet or etcd, a backup, or a folder of snapshots or backups.",
        completion: .file())
    var file: String
    @Option(
        help: ArgumentHelp("The key that decrypts a backup.", valueName: "file"),
        completion: .file())
    var backupIdentity: String?
    @Flag(help: "Take a copy of etcd's member/snap/db, which has no hash.")
    var skipHashCheck: Bool = false

    func run() throws {
        let file: String = try readableSnapshot(self.file)
        if let verdict = try RestoreCheck.verdict(
            on: file, identity: backupIdentity, needsHash: !skipHashCheck)
        {
            return print(InputPath.named(in: verdict))
        }
        let status = try snapshotStatus(file)
        print(
            "\(InputPath.named(in: file)) is in order: revision \(status.header.revision),"
                + " \(status.header.keys) keys, hash \(hexadecimal(status.hash))")
    }
}
