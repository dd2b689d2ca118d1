import Backup
import BackupFiles
import Basics
import Documents
import EtcdAPI
import Host
import Keyspace
import KeyspaceInspection
import ReplicaCore
import Supervisor
import WriteAheadLog

/// `verify`: every checksum of everything that PATH holds, and what a start would do with each
/// replica. Answers the exit code: 0 clean, 1 damage, 2 unreadable.
struct VerifyReport {
    private let place: Place
    private let output: Output
    private var damaged = 0
    private var unreadable = 0
    private let identity: String?
    /// Of etcd's database; nil checks it if there is one.
    var checksHash: Bool?
    var triesStart: Bool = true
    private(set) var problems: [String] = []
    /// Of the states that were read, the one with the highest revision.
    private(set) var newest: (revision: Int64, keys: UInt64)?

    init(_ place: Place, identity: String?, to output: Output) {
        self.identity = identity
        self.place = place
        self.output = output
    }

    mutating func run() -> Int32 {
        switch place.kind {
        case .snapshot: snapshot(place.path)
        case .archive: archive(place.path)
        case .keyspace: keyspace(place.path)
        case .backup: backup(place.path)
        case .etcdDatabase, .etcdDirectory: etcd()
        case .replica: replicas()
        case .folder:
            snapshots(in: place.path)
            for path in Source.files(in: place.path, suffix: ".entries") { archive(path) }
            for path in place.backups { backup(path) }
            gaps(place.path)
        }
        let verdict =
            unreadable > 0
            ? "unreadable" : damaged > 0 ? "\(damaged) damaged places" : "no damage"
        output.line(
            "verdict   \(verdict)",
            [
                "part": "verdict", "damaged": .integer(Int64(damaged)),
                "unreadable": .integer(Int64(unreadable)),
            ])
        return unreadable > 0 ? 2 : damaged > 0 ? 1 : 0
    }

    private mutating func damage(
        _ file: String, _ offset: UInt64?, _ reason: String, held: String
    ) {
        damaged += 1
        let place = offset.map { " at byte \($0)" } ?? ""
        let problem: String = reason.hasPrefix(file) ? reason : "\(file)\(place): \(reason)"
        problems.append(problem)
        output.line(
            "damage    \(problem); held \(held)",
            [
                "part": "damage", "file": .string(file),
                "offset": offset.map { .integer(Int64($0)) } ?? .null, "reason": .string(reason),
                "held": .string(held),
            ])
    }

    private mutating func unreadable(_ error: any Error) {
        unreadable += 1
        problems.append("\(error)")
        output.line(
            "unreadable  \(error)", ["part": "unreadable", "reason": .string("\(error)")])
    }

    private mutating func replicas() {
        var paths: [String] = place.replicas.isEmpty ? [place.path] : place.replicas
        if !place.replicas.isEmpty {
            let folder: String = Files.folder(of: place.path)
            paths += StartTrial.expectedReplicas(in: folder)
            for fault in triesStart ? DirectoryFault.all(inDataDirectory: folder) : [] {
                damage(fault.path, nil, fault.reason, held: "the cluster's layout")
            }
        }
        for path in Set(paths).sorted() {
            let before: Int = damaged + unreadable
            if Files.exists("\(path)/keyspace/\(Keyspace.fileName)") { keyspace(path) }
            if Source.exists(path + "/log") { log(path + "/log") }
            snapshots(in: path + "/snapshots")
            // The folder that `repair` writes has a keyspace, but is no replica.
            guard triesStart, !Source.exists(path + "/repaired.snapshot") else { continue }
            start(path, hasDamage: damaged + unreadable > before)
        }
    }

    private mutating func start(_ path: String, hasDamage: Bool) {
        if let link = ReplicaDirectory(path).danglingLink {
            return damage(link.path, nil, link.reason, held: "files of the replica")
        }
        do {
            let report = StartReport(path: path, trial: try StartTrial(path), hasDamage: hasDamage)
            report.write(to: output)
            // A cluster does not start its removed replicas.
            if report.trial.outcome.failure?.isRemoval == true, place.replicas.count > 1 { return }
            if report.isFault, !hasDamage { damaged += 1 }
        } catch {
            unreadable(DumpError("a start of \(path) could not be tried: \(error)"))
        }
    }

    private mutating func snapshots(in folder: String) {
        do {
            for name in try Files.entriesIfPresent(folder) where name.hasSuffix(".snapshot") {
                snapshot(folder + "/" + name)
            }
        } catch {
            unreadable(error)
        }
    }

    private mutating func keyspace(_ path: String) {
        do {
            let place = try Place(path)
            let findings = try place.withKeyspace { try KeyspaceScan(directory: $0).verify() }
            if let state = findings.state { note(state.revision, keys: UInt64(findings.keys)) }
            for one in findings.damage {
                damage(
                    one.offset == nil ? "\(place.file), table \(one.table)" : place.file,
                    one.offset,
                    one.reason, held: one.held)
            }
            for lost in findings.lost where !lost.isDelete && lost.isCurrent {
                output.line(
                    "lost      the value of \(lost.key.readable) (revision \(lost.revision))",
                    [
                        "part": "lost", "key": .string(lost.key.readable),
                        "revision": .integer(lost.revision),
                    ])
            }
            output.line(
                """
                keyspace  \(place.file): \(findings.keys) keys, \(findings.records) changes, \
                \(findings.leases) leases
                """,
                [
                    "part": "keyspace", "path": .string(place.file),
                    "keys": .integer(Int64(findings.keys)),
                    "changes": .integer(Int64(findings.records)),
                    "leases": .integer(Int64(findings.leases)),
                ])
        } catch {
            unreadable(error)
        }
    }

    private mutating func log(_ path: String) {
        do {
            let log = try ReplicaLog.survey(path)
            for place in log.damage {
                damage(
                    place.error.file, place.error.offset, place.error.reason, held: place.held)
            }
            write(log: path, entries: log.entries.count)
        } catch {
            unreadable(error)
        }
    }

    private mutating func snapshot(_ path: String) {
        do {
            let survey = try SnapshotSurvey(path)
            for one in survey.damage {
                damage(path, one.offset, one.reason, held: one.held)
            }
            if survey.damage.isEmpty {
                // Everything once more, with the hash over all.
                do throws(KeyspaceError) {
                    let header: SnapshotHeader = try SnapshotFile.verify(path)
                    note(header.revision, keys: header.keys)
                } catch {
                    guard Source.exists(path) else { return }
                    damage(path, nil, error.message, held: "a whole snapshot")
                }
            }
            output.line(
                "snapshot  \(path): \(survey.chunks) chunks, \(survey.records) records",
                [
                    "part": "snapshot", "path": .string(path),
                    "chunks": .integer(Int64(survey.chunks)),
                    "records": .integer(Int64(survey.records)),
                ])
        } catch {
            // A live replica may have removed it since it was listed.
            if Source.exists(path) { unreadable(error) }
        }
    }

    private mutating func note(_ revision: Int64, keys: UInt64) {
        if revision >= newest?.revision ?? 0 { newest = (revision, keys) }
    }

    private mutating func backup(_ path: String) {
        do {
            try Place(path).decrypted(with: identity) { try backup($0) }
        } catch {
            if Source.exists(path) { unreadable(error) }
        }
    }

    /// Throws if it is no backup, or one of a newer format.
    private mutating func backup(_ place: Place) throws {
        do {
            _ = try ChunkedReader(place.file, BackupFile.kind)
            let report = try BackupReport.verifying(place.file)
            let search: SnapshotSearch = try place.search()
            try search.changes(in: .key([]), upTo: 0) { _ in }
            note(search.header.revision, keys: search.header.keys)
            output.line(
                "backup    \(place.path): \(report.summary)",
                [
                    "part": "backup", "path": .string(place.path),
                    "revision": .integer(search.header.revision),
                    "isComplete": .bool(report.isComplete),
                ])
            guard !report.isComplete else { return }
            Output.remark(
                "note:  \(place.path) is intact but incomplete; see `martlet backup verify`")
        } catch let error as KeyspaceError where !error.isDamage {
            throw error
        } catch {
            damage(place.path, nil, place.text(of: error), held: "a part of the backup")
        }
    }

    private mutating func etcd() {
        do { try EtcdFile.requireStopped(place.file) } catch { return unreadable(error) }
        do {
            if let rescue = try place.rescueIfDamaged(checksHash: checksHash) {
                write(rescue)
            } else {
                try importEtcd()
            }
        } catch let error as TemporaryFolder.Unusable {
            unreadable(error)
        } catch {
            let reason: String = "\(error)".replacing(place.file, with: place.fileName)
            damage(place.fileName, nil, reason, held: "a part of the database")
        }
        guard place.kind == .etcdDirectory else { return }
        do {
            let log = try EtcdEntries(folder: place.etcdLogPath)
            for one in log.damage { damage(place.etcdLogPath, nil, one, held: "entries") }
            write(log: place.etcdLogPath, entries: log.entries.count)
        } catch {
            unreadable(error)
        }
    }

    private mutating func importEtcd() throws {
        let file = try EtcdFile(place.file)
        let isHashed: Bool = checksHash ?? file.hasHash
        _ = try file.pageUsage()
        let summary: KeyspaceInspector.Summary = try file.unpack().summary()
        note(summary.state.revision, keys: UInt64(summary.keys))
        output.line(
            "etcd      \(place.fileName): \(summary.keys) keys, \(summary.leases) leases"
                + (isHashed ? "" : "; without a hash, only its structure is checked"),
            [
                "part": "etcd", "path": .string(place.fileName), "hasHash": .bool(isHashed),
                "keys": .integer(Int64(summary.keys)),
            ])
    }

    private mutating func write(_ rescue: EtcdRescue) {
        for one in rescue.damage {
            damage(place.fileName, one.offset.map { UInt64($0) }, one.reason, held: one.held)
        }
        EtcdRescueReport(rescue: rescue, place: place).writeLosses(to: output)
        let remedy: String =
            "use an intact member or snapshot, or salvage the data: martlet dump \(place.path)"
            + " repair NEW-DIR --yes"
        output.line("remedy    \(remedy)", ["part": "remedy", "remedy": .string(remedy)])
    }

    private func write(log path: String, entries: Int) {
        output.line(
            "log       \(path): \(entries) entries",
            ["part": "log", "path": .string(path), "entries": .integer(Int64(entries))])
    }

    /// Between the archives of a folder.
    private mutating func gaps(_ folder: String) {
        do {
            for gap in try SnapshotFolder(folder).gaps() {
                guard gap.isBridged else {
                    damage(
                        gap.path, nil, "the file before it is missing",
                        held: "entries \(gap.first) to \(gap.last)")
                    continue
                }
                output.line(
                    "gap       \(gap); a snapshot was taken there",
                    [
                        "part": "gap", "first": .integer(Int64(gap.first)),
                        "last": .integer(Int64(gap.last)), "before": .string(gap.path),
                    ])
            }
        } catch {
            unreadable(error)
        }
    }

    private mutating func archive(_ path: String) {
        guard let file = ArchiveFile(path: path) else {
            return unreadable(DumpError("\(path) is no archive of the log"))
        }
        do throws(BackupError) {
            let entries = try file.entries()
            output.line(
                "archive   \(path): \(entries.count) entries",
                [
                    "part": "archive", "path": .string(path),
                    "entries": .integer(Int64(entries.count)),
                ])
        } catch {
            guard Source.exists(path) else { return }
            damage(path, nil, error.message, held: "entries \(file.first) to \(file.last)")
        }
    }
}
