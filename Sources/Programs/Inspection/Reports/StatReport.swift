import Backup
import Basics
import Documents
import Keyspace
import KeyspaceInspection
import Raft
import WriteAheadLog

/// `stat`: where the replica stands, and how large its parts are.
struct StatReport {
    let source: Source

    /// Answers whether log or snapshots are damaged; of the keyspace `source` knows.
    func write(to output: Output) throws -> Bool {
        if isUnpacked {
            let isDamaged: Bool = try source.place.kind == .backup && writeBackup(to: output)
            if let header = source.snapshot { write(header, source.path, to: output) }
            if let etcd = try source.etcd() { try write(etcd, to: output) }
            try writeKeyspace(to: output)
            try KeysReport(source: source, prefix: [], limit: .max).writeGroups(to: output)
            return isDamaged
        }
        // Log and snapshots are worth seeing when the keyspace does not open.
        var damage: (any Error)?
        do {
            try writeKeyspace(to: output)
        } catch {
            damage = error
            write(error, of: "keyspace", at: source.place.keyspacePath, to: output)
        }
        var isDamaged = try writeLog(to: output)
        for path in Source.files(in: source.path + "/snapshots", suffix: ".snapshot") {
            do {
                write(try SnapshotFile.header(path), path, to: output)
            } catch {
                // A live replica may have removed it since it was listed.
                guard Source.exists(path) else { continue }
                isDamaged = true
                write(error, of: "snapshot", at: path, to: output)
            }
        }
        if let damage { throw damage }
        try KeysReport(source: source, prefix: [], limit: .max).writeGroups(to: output)
        return isDamaged
    }

    private func write(_ error: any Error, of part: String, at path: String, to output: Output) {
        output.line(
            "\(part)  \(path): \(error)",
            ["part": .string(part), "path": .string(path), "error": .string("\(error)")])
    }

    private var isUnpacked: Bool { ![.replica, .keyspace].contains(source.place.kind) }

    /// Names the members, and never shows their content. Returns whether the file is damaged.
    private func writeBackup(to output: Output) throws -> Bool {
        let reader = try BackupReader(source.place.file)
        let header: BackupFile.Header = reader.header
        let made: String = WallTime.text(milliseconds: header.createdMilliseconds)
        output.line(
            "backup    \(source.path), made \(made)"
                + (header.server.isEmpty ? "" : " by \(header.server.printable)"),
            [
                "part": "backup", "path": .string(source.path), "server": .string(header.server),
                "createdMilliseconds": .unsigned(header.createdMilliseconds),
            ])
        do {
            while let member = try reader.nextMember() {
                var bytes: Int64 = 0
                do {
                    while let piece = try reader.nextPiece() { bytes += Int64(piece.count) }
                } catch is BackupFile.Withdrawal {
                    continue
                }
                output.line(
                    Output.size(bytes).number(12) + "      \(member.name.printable)",
                    [
                        "part": "backupMember", "name": .string(member.name),
                        "bytes": .integer(bytes),
                    ])
            }
            return false
        } catch {
            Output.complain(source.place.text(of: error))
            return true
        }
    }

    private func write(_ etcd: EtcdFile, to output: Output) throws {
        let version: String? = try etcd.bucket("cluster")["clusterVersion"]?.readable
        let bytes: Int64 = Source.bytes(ofFile: source.place.file)
        let hasHash: Bool = source.rescue?.file.isSnapshot ?? etcd.hasHash
        output.line(
            """
            etcd      \(source.place.fileName)
              cluster version \(version ?? "not stored")
              file            \(Output.size(bytes)), \(hasHash ? "with" : "without") a hash
            """,
            [
                "part": "etcd", "path": .string(source.place.fileName),
                "fileBytes": .integer(bytes),
                "clusterVersion": version.map(JSON.string) ?? .null, "hasHash": .bool(hasHash),
            ])
    }

    private func writeKeyspace(to output: Output) throws {
        let summary = try source.summary()
        let state = summary.state
        let inUse = Output.size(summary.bytesInUse)
        let compaction = summary.isCompacting ? " (removal under way)" : ""
        let place = isUnpacked ? "unpacked" : source.place.keyspacePath
        output.line(
            """
            keyspace  \(place)\(source.isDamaged ? ", what is intact" : "")
              revision        \(state.revision)
              compacted up to \(state.compactRevision)\(compaction)
              applied entry   \(state.appliedIndex) of term \(state.appliedTerm)
              keys            \(summary.keys)
              leases          \(summary.leases)
              file            \(Output.size(summary.fileBytes)), \(inUse) in use
            """,
            [
                "part": "keyspace", "revision": .integer(state.revision),
                "compactRevision": .integer(state.compactRevision),
                "isCompacting": .bool(summary.isCompacting),
                "appliedIndex": .unsigned(state.appliedIndex),
                "appliedTerm": .unsigned(state.appliedTerm),
                "keys": .integer(Int64(summary.keys)),
                "leases": .integer(Int64(summary.leases)),
                "fileBytes": .integer(summary.fileBytes),
                "bytesInUse": .integer(summary.bytesInUse),
            ])
    }

    /// Answers whether it is damaged.
    private func writeLog(to output: Output) throws -> Bool {
        guard Source.exists(source.path + "/log") else { return false }
        let log = try ReplicaLog.survey(source.path + "/log")
        let segments = log.scan?.segments ?? []
        let used = segments.reduce(0) { $0 + Int64($1.usedBytes) }
        let cluster = String(log.clusterID, radix: 16)
        let entries =
            log.entries.isEmpty
            ? "none" : "\(log.entries[0].index) to \(log.entries[log.entries.count - 1].index)"
        let vote = String(log.hardState.vote, radix: 16)
        let damage = log.damage.map { "\n  damage          \($0.error)" }.joined()
        let torn =
            !damage.isEmpty
            ? damage
            : (log.scan?.tornBytes ?? 0 > 0 ? "\n  unfinished      append at the end" : "")
        output.line(
            """
            log       cluster \(cluster)
              entries         \(entries)
              hard state      term \(log.hardState.term), vote \(vote), \
            commit \(log.hardState.commit)
              snapshot mark   \(log.mark.index) of term \(log.mark.term)
              segments        \(segments.count), \(Output.size(used)) in use\(torn)
            """,
            [
                "part": "log", "cluster": .string(cluster),
                "firstIndex": .integer(Int64(log.entries.first?.index ?? 0)),
                "lastIndex": .integer(Int64(log.entries.last?.index ?? 0)),
                "term": .integer(Int64(log.hardState.term)),
                "vote": .string(String(log.hardState.vote, radix: 16)),
                "commit": .integer(Int64(log.hardState.commit)),
                "snapshotIndex": .integer(Int64(log.mark.index)),
                "segments": .integer(Int64(segments.count)),
                "bytesInUse": .integer(used),
                "damage": .array(log.damage.map { .string("\($0.error)") }),
            ])
        return !log.damage.isEmpty
    }

    private func write(_ header: SnapshotHeader, _ path: String, to output: Output) {
        let bytes = Source.bytes(ofFile: path)
        output.line(
            """
            snapshot  \(path)
              cluster         \(String(header.clusterID, radix: 16))
              up to entry     \(header.index) of term \(header.term)
              revision        \(header.revision)
              made            \(WallTime.text(milliseconds: header.createdMilliseconds))
              file            \(Output.size(bytes))
            """,
            [
                "part": "snapshot", "path": .string(path),
                "cluster": .string(String(header.clusterID, radix: 16)),
                "index": .integer(Int64(header.index)), "term": .integer(Int64(header.term)),
                "revision": .integer(header.revision),
                "compactRevision": .integer(header.compactRevision),
                "fileBytes": .integer(bytes),
            ])
    }
}
