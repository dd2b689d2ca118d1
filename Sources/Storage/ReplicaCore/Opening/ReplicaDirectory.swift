import Basics
import Glibc
import Host
import LMDB

/// Where things lie in a replica's directory: docs/internals/formats/replica-directory.md.
public struct ReplicaDirectory: Sendable {
    public let path: String

    public init(_ path: String) {
        self.path = path
    }

    public var log: String { path + "/log" }
    public var keyspace: String { path + "/keyspace" }
    public var snapshots: String { path + "/snapshots" }
    /// A keyspace in the making: it takes the place of `keyspace` when it is whole.
    public var keyspaceInMaking: String { besideKeyspace + "/keyspace.new" }
    /// A keyspace that was found to be damaged, kept for repair until the next one is.
    public var damagedKeyspace: String { besideKeyspace + "/keyspace.damaged" }
    /// Holds the other keyspaces, whose files are exchanged with those in `keyspace` by renames.
    var besideKeyspace: String { disk(of: keyspace) }
    public var identity: String { path + "/member" }
    /// The members that the cluster began with: where the log begins with entry 1, entries are
    /// applied from these on.
    public var founders: String { path + "/founders" }
    /// The members as they were stored when the replica began to follow the stored addresses.
    public var addresses: String { path + "/addresses" }
    /// Present once this replica was removed from the cluster.
    public var removal: String { path + "/removed" }
    /// There after a failed sync: nothing else here is to be trusted any more.
    public var failed: String { path + "/failed" }
    /// There while the state here is known to be another than the cluster's.
    public var diverged: String { path + "/diverged" }
    /// There once the committed log here was found to conflict with a leader's.
    private var conflict: String { path + "/conflict" }
    public var hasConflict: Bool { FileSystem.exists(conflict) }
    /// Locked by the process that uses the directory.
    public var lock: String { path + "/lock" }

    /// The snapshot file of an entry.
    public func snapshot(index: UInt64) -> String {
        snapshots + "/" + ReplicaDirectory.digits(index) + ".snapshot"
    }

    /// Entries that snapshot files are there for, rising.
    public func snapshotIndexes() throws(ReplicaFailure) -> [UInt64] {
        try FileSystem.names(in: snapshots).compactMap { name in
            guard name.utf8.count == 25, name.hasSuffix(".snapshot") else { return nil }
            return UInt64(name.dropLast(9), radix: 16)
        }.sorted()
    }

    /// A file that a snapshot from this peer is received into.
    public func incoming(from peer: UInt64) -> String {
        snapshots + "/from-" + ReplicaDirectory.digits(peer) + ".incoming"
    }

    /// A snapshot that has arrived whole, until it is verified.
    func received(attempt: Int) -> String { snapshots + "/received.\(attempt).new" }

    /// The keyspace that is being built of it. With the highest index, only a start removes it.
    func keyspaceBuilt(attempt: Int) -> String {
        besideKeyspace + "/keyspace-" + ReplicaDirectory.digits(.max) + ".\(attempt).new"
    }

    /// A keyspace made of the snapshot of this entry, until it takes the place of `keyspace`.
    public func keyspacePrepared(index: UInt64) -> String {
        besideKeyspace + "/keyspace-" + ReplicaDirectory.digits(index) + ".new"
    }

    /// Removes keyspaces that were made of snapshots up to this entry and never used.
    public func removePrepared(through index: UInt64) throws(ReplicaFailure) {
        let folder: String = besideKeyspace
        for name in try FileSystem.names(in: folder)
        where name.hasPrefix("keyspace-") && name.hasSuffix(".new") {
            guard let of = UInt64(name.dropFirst(9).prefix(16), radix: 16), of <= index else {
                continue
            }
            try FileSystem.removeTree(folder + "/" + name)
        }
    }

    public static func digits(_ value: UInt64) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    /// A link that leads nowhere is no lost folder: its disk may only be unmounted.
    package var danglingLink: (path: String, reason: String)? {
        for folder in [path, log, keyspace, snapshots] {
            guard let target = Files.linkTarget(folder), !Files.exists(folder) else { continue }
            return (
                folder,
                "it is a link to \(target), which does not exist; mount that disk, or remove the"
                    + " link if the files are lost"
            )
        }
        return nil
    }

    /// Makes what is missing, and removes what a crash left half made.
    public func prepare() throws(ReplicaFailure) {
        if let link = danglingLink { throw ReplicaFailure(nil, "\(link.path): \(link.reason)") }
        for folder in [path, log, snapshots] { try FileSystem.makeDirectory(folder) }
        CopyOnWrite.disable(in: log)
        // What was received of a snapshot is kept: the next transfer goes on behind it.
        for name in try FileSystem.names(in: snapshots)
        where name.hasSuffix(".new") || name.hasSuffix(".spool") {
            try FileSystem.remove(snapshots + "/" + name)
        }
        try removePrepared(through: .max)
        try FileSystem.removeTree(keyspaceInMaking)
        try FileSystem.syncDirectory(path)
        SharedBlocks.unshare(try logFiles())
    }

    /// The paths of the log's segments and spares.
    func logFiles() throws(ReplicaFailure) -> [String] {
        try FileSystem.names(in: log).filter { $0.hasSuffix(".wal") || $0.hasSuffix(".spare") }
            .map { log + "/" + $0 }
    }

    /// A start after this one says at once that the replica was removed. Without the mark, on a
    /// full disk say, it would wait for peers that do not know it.
    public func markRemoved() {
        try? FileSystem.replace(removal, [])
    }

    /// As well as a failing disk lets it.
    public func noteFailure(_ failure: ReplicaFailure) {
        guard failure.fatalExit == .syncFailed else { return }
        FileSystem.leave(failed, Array("\(failure)\n".utf8))
        try? FileSystem.syncDirectory(path)
    }

    /// From now on the state here is not shown, until the leader's has taken its place.
    public func noteDivergence(_ reason: String) throws(ReplicaFailure) {
        try FileSystem.replace(diverged, Array("\(reason)\n".utf8))
        try FileSystem.syncDirectory(path)
    }

    /// From now on no start takes part in the cluster, so nothing replaces the data here.
    public func noteConflict(_ reason: String) throws(ReplicaFailure) {
        try FileSystem.replace(conflict, Array("\(reason)\n".utf8))
        try FileSystem.syncDirectory(path)
    }

    /// A sync that failed may have cost votes and acknowledgements, which no start can know.
    func checkNotFailed() throws(ReplicaFailure) {
        guard let text = try FileSystem.read(failed) else { return }
        let before = String(decoding: text.prefix { $0 != 10 }, as: UTF8.self)
        throw ReplicaFailure(
            .syncFailed,
            "\(path) is not to be trusted since: \(before); see to the disk, remove the directory"
                + " and have the replica rebuilt: martlet store member replace")
    }

    public func readIdentity() throws(ReplicaFailure) -> ReplicaIdentity? {
        guard let bytes = try FileSystem.read(identity) else { return nil }
        let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard words.count == 5, words[0] == "martlet-replica" else {
            throw ReplicaFailure(.corrupt, "\(identity) is damaged")
        }
        guard words[1] == "1" else {
            throw ReplicaFailure(
                .foreignDirectory, "\(identity) has format \(words[1]), newer than this program's 1"
            )
        }
        guard let cluster = UInt64(words[2], radix: 16), let member = UInt64(words[3], radix: 16),
            words[4] == "member" || words[4] == "joining"
        else { throw ReplicaFailure(.corrupt, "\(identity) is damaged") }
        return ReplicaIdentity(
            clusterID: cluster, memberID: member, isJoining: words[4] == "joining")
    }

    public func write(_ value: ReplicaIdentity) throws(ReplicaFailure) {
        let text =
            "martlet-replica 1 " + ReplicaDirectory.digits(value.clusterID) + " "
            + ReplicaDirectory.digits(value.memberID) + (value.isJoining ? " joining" : " member")
            + "\n"
        try FileSystem.replace(identity, Array(text.utf8))
        try FileSystem.syncDirectory(path)
    }
}

/// Which cluster and member a directory belongs to.
public struct ReplicaIdentity: Sendable, Hashable {
    public var clusterID: UInt64
    public var memberID: UInt64
    /// A new id after the loss of the directory, and no state yet. A `member` without a log has
    /// lost it, and with it what it promised: it must not go on under its id.
    public var isJoining: Bool

    public init(clusterID: UInt64, memberID: UInt64, isJoining: Bool) {
        self.clusterID = clusterID
        self.memberID = memberID
        self.isJoining = isJoining
    }
}
