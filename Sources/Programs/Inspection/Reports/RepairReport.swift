import Basics
import Documents
import Glibc
import Host
import Keyspace
import KeyspaceInspection

/// `repair`: copies what is intact into a new folder, and lists what is not.
struct RepairReport {
    let place: Place
    let target: String
    let isAgreed: Bool

    /// Returns whether the repair is complete.
    func write(to output: Output) throws -> Bool {
        guard place.canBeSalvaged || place.isOfEtcd else {
            throw DumpError("repair is for a replica, a snapshot, a backup or the files of etcd")
        }
        guard isAgreed else {
            throw DumpError(
                "nothing was done: repair writes what is intact of \(place.keyspacePath) to"
                    + " \(target), and leaves out the rest; add --yes to do it (the original is not"
                    + " touched)")
        }
        guard unsafe mkdir(target, 0o700) == 0 else {
            throw DumpError("\(target) must be a new folder: \(errnoText(errno))")
        }
        // It stays only if something was saved in it.
        defer { unsafe rmdir(target) }
        var folder = RepairFolder(target)
        guard place.isOfEtcd else { return try repairStore(into: &folder, to: output) }
        try EtcdFile.requireStopped(place.file)
        let rescue: EtcdRescue =
            try place.rescueIfDamaged() ?? EtcdRescue(place, fault: nil, trustsZeros: true)
        return try EtcdRescueReport(rescue: rescue, place: place).repair(into: &folder, to: output)
    }

    private func repairStore(into folder: inout RepairFolder, to output: Output) throws -> Bool {
        let scratch: String = target + "/scratch"
        try Files.makeDirectories(scratch)
        defer { Files.remove(scratch) }
        let rescue = try StoreRescue(place, scratch: scratch) { write($0, to: output) }
        try rescue.save(in: &folder)
        try Files.sync(directory: target)
        let path: String = folder.result
        let header: SnapshotHeader = try SnapshotFile.restore(path, into: target + "/keyspace")
        let salvage: Salvage? = rescue.salvage
        for lost in salvage?.lost ?? [] { write(lost, to: output) }
        for lost in salvage?.lostLeases ?? [] {
            Self.write(lostLease: lost.id, keys: lost.keys, to: output)
        }
        write(salvage?.auth ?? .whole, to: output)
        for text in rescue.losses { Self.write(logLoss: text, to: output) }
        if place.kind == .backup {
            Output.complain("only the store is saved, without keys and volumes")
        }
        let isComplete: Bool = rescue.isComplete && place.kind != .backup
        folder.write(isComplete: isComplete, to: output)
        var changes: Int = 0
        try KeyspaceInspector(directory: target + "/keyspace").records { _ in changes += 1 }
        write(salvage, changes: changes, revision: header.revision, path: path, to: output)
        return isComplete
    }

    /// - Parameter salvage: nil if the state was rebuilt from the log.
    private func write(
        _ salvage: Salvage?, changes: Int, revision: Int64, path: String, to output: Output
    ) {
        let (loose, elsewhere): (Int, Int) = (
            salvage?.foundLoose ?? 0, salvage?.foundElsewhere ?? 0
        )
        let lost: Int = salvage?.lost.count ?? 0
        let isSnapshot: Bool = place.kind == .snapshot || place.kind == .backup
        let entriesLost: UInt64? = isSnapshot ? salvage?.entriesLost : UInt64(lost)
        let counts: String =
            if isSnapshot {
                """
                  lost entries                    \(entriesLost.map { "\($0)" } ?? "unknown")
                  of these, keys are known of     \(lost)
                """
            } else if salvage == nil {
                """
                  rebuilt from                    the log
                  lost changes                    0
                """
            } else {
                """
                  from pages that nothing led to  \(loose)
                  from snapshot files             \(elsewhere)
                  lost changes                    \(lost)
                """
            }
        output.line(
            """
            repaired  \(changes) changes up to revision \(revision)
            \(counts)
              written to                      \(path)
            next: martlet store snapshot restore \(path) --data-dir NEW-DIR
            """,
            [
                "part": "repaired", "changes": .integer(Int64(changes)),
                "revision": .integer(revision), "foundLoose": .integer(Int64(loose)),
                "foundElsewhere": .integer(Int64(elsewhere)), "lost": .integer(Int64(lost)),
                "entriesLost": entriesLost.map { .unsigned($0) } ?? .null, "path": .string(path),
            ])
    }

    static func write(logLoss text: String, to output: Output) {
        output.line("lost      \(text)", ["part": "lostEntries", "reason": .string(text)])
    }

    static func write(lostLease id: Int64, keys: Int, to output: Output) {
        output.line(
            "lost      lease \(id): the keys that it had, \(keys), stay without one",
            ["part": "lostLease", "lease": .integer(id), "keys": .integer(Int64(keys))])
    }

    private func write(_ auth: Salvage.Auth, to output: Output) {
        let (text, file): (String, JSON)
        switch auth {
        case .whole: return
        case .older(let path):
            (text, file) = (
                "the newest users and roles: those of \(path) take their place", .string(path)
            )
        case .lost:
            (text, file) = ("users and roles, if there were any", .null)
        }
        output.line("lost      \(text)", ["part": "lostAuth", "from": file])
    }

    private func write(_ lost: Salvage.LostChange, to output: Output) {
        let what = lost.isDelete ? "deletion" : "value"
        let standing = lost.isCurrent ? ", which was its newest" : ""
        output.line(
            "lost      \(lost.key.readable): the \(what) of revision \(lost.revision)\(standing)",
            [
                "part": "lost", "key": .string(lost.key.readable),
                "revision": .integer(lost.revision), "isDelete": .bool(lost.isDelete),
                "isCurrent": .bool(lost.isCurrent),
            ])
    }

    private func write(_ damage: SnapshotSurvey.Damage, to output: Output) {
        let file = "\(place.path) at byte \(damage.offset)"
        output.line(
            "damage    \(file): \(damage.reason); held \(damage.held)",
            [
                "part": "damage", "offset": .integer(Int64(damage.offset)),
                "reason": .string(damage.reason), "held": .string(damage.held),
            ])
    }
}
