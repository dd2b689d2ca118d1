import Basics
import EtcdAPI
import Host
import Keyspace
import Logging
import MemberFiles
import ReplicaCore

/// Remembers the contents of etcd's files beside a replica, so that a start can tell whether etcd
/// has written there since. Its methods block.
struct EtcdFilesNote {
    private static let noFiles: String = "none\n"

    private let directory: DataDirectory
    private let etcd: EtcdDirectory

    init(_ directory: DataDirectory) {
        (self.directory, etcd) = (directory, EtcdDirectory(directory.path))
    }

    /// Holds the stamp of etcd's files, or `noFiles`.
    private var path: String { directory.path + "/etcd-stamp" }
    /// Of release 0.4: the database's last entry and a file time, or `noFiles`.
    private var oldPath: String { directory.path + "/converted-from-etcd" }
    /// A second restore of a snapshot has the same stamp as the first, but lacks this file.
    private var markPath: String { directory.path + "/member/seen-by-martlet" }

    /// Whether the folder has etcd's data, and no replica yet. Throws if etcd or a restore has
    /// written there since the replica was made: then each may have writes that the other lacks.
    func mustConvert(scratch: String, _ log: Logger) throws -> Bool {
        guard try etcd.isPresent() else { return false }
        guard directory.hasLayout else { return true }
        let layout: ClusterLayout = try directory.readLayout()
        let replica: ReplicaDirectory? = try layout.replicas
            .map { ReplicaDirectory(directory.replicaPath($0.number)) }
            .first { try Files.isPresent($0.identity) }
        guard layout.isBootstrapped || replica != nil else { return true }
        let anew: String =
            "to drop all that Martlet has stored and begin anew from etcd's data, move"
            + " cluster.json and replica-* away on every member"
        var problem: String =
            "etcd has run on \(directory.path), or a snapshot was restored into it, since"
            + " Martlet's replica was made"
        do {
            if let note = try Files.readTextIfPresent(path) {
                if try matches(note) { return false }
            } else if let note = try Files.readTextIfPresent(oldPath) {
                if try matches(old: note, layout, replica, scratch: scratch) { return false }
            } else {
                log.warning(
                    "\(directory.path)/member holds data of etcd that is not served; \(anew)")
                return false
            }
        } catch {
            problem = "cannot tell whether etcd has run on \(directory.path) (\(error))"
        }
        throw HostError(
            "\(problem); to go on with Martlet's data, move member away; \(anew)",
            kind: .foreignDirectory)
    }

    private func matches(_ note: String) throws -> Bool {
        guard note != Self.noFiles else { return false }
        let stamp: EtcdDirectory.Stamp = try etcd.stamp()
        return try note == stamp.text + "\n" && (!stamp.isOfRestore || Files.isPresent(markPath))
    }

    /// Release 0.4 converted a database only if the log had no later write, and its replica began
    /// with a snapshot of entry 1.
    private func matches(
        old note: String, _ layout: ClusterLayout, _ replica: ReplicaDirectory?, scratch: String
    ) throws -> Bool {
        guard note != Self.noFiles, note.hasPrefix("\(try etcd.appliedIndex()) ") else {
            return false
        }
        // Release 0.3 began beside etcd's files without converting them.
        guard layout.isRestored else { return true }
        let survey: EtcdDirectory.Survey = try etcd.survey()
        guard try survey.end.index > etcd.appliedIndex() || etcd.stamp().isOfRestore else {
            return true
        }
        defer { Files.remove(scratch) }
        let contents: EtcdDirectory.Contents = try etcd.convert(survey, scratch: scratch)
        guard !contents.hadLaterWrites else { return false }
        guard let first = replica?.snapshot(index: 1), try Files.isPresent(first) else {
            return true
        }
        return try SnapshotFile.header(first).revision == contents.revision
    }

    func write(_ stamp: EtcdDirectory.Stamp) throws {
        if stamp.isOfRestore { try Files.save(markPath, [], mode: 0o600) }
        try Files.save(path, text: stamp.text + "\n", mode: 0o600)
    }

    /// Before the replica runs, and after `mustConvert` has accepted the files.
    func update() throws {
        let note: String? = try Files.readTextIfPresent(path)
        if try !etcd.isPresent() {
            if note != Self.noFiles { try Files.save(path, text: Self.noFiles, mode: 0o600) }
        } else if note == nil, let stamp = try? etcd.stamp() {
            // Files that release 0.3 began beside need not be readable.
            try write(stamp)
        }
    }
}
