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

    func write(to output: Output) throws {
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
        let path = target + "/repaired.snapshot"
        // It stays only if something was saved in it.
        defer { unsafe rmdir(target) }
        if place.isOfEtcd { return try repairEtcd(to: output) }
        let salvage = try place.salvage(to: path) { damage in write(damage, to: output) }
        if place.kind == .backup {
            Output.complain("only the store is saved, without keys and volumes")
        }
        try SnapshotFile.restore(path, into: target + "/keyspace")
        for lost in salvage.lost { write(lost, to: output) }
        for lost in salvage.lostLeases {
            Self.write(lostLease: lost.id, keys: lost.keys, to: output)
        }
        write(salvage.auth, to: output)
        let isSnapshot = place.kind == .snapshot || place.kind == .backup
        let counts =
            isSnapshot
            ? """
              lost entries                    \(salvage.entriesLost.map { "\($0)" } ?? "unknown")
              of these, keys are known of     \(salvage.lost.count)
            """
            : """
              from pages that nothing led to  \(salvage.foundLoose)
              from snapshot files             \(salvage.foundElsewhere)
              lost changes                    \(salvage.lost.count)
            """
        output.line(
            """
            repaired  \(salvage.records) changes up to revision \(salvage.header.revision)
            \(counts)
              written to                      \(path)
            next: martlet store snapshot restore \(path) --data-dir NEW-DIR
            """,
            [
                "part": "repaired", "changes": .integer(Int64(salvage.records)),
                "revision": .integer(salvage.header.revision),
                "foundLoose": .integer(Int64(salvage.foundLoose)),
                "foundElsewhere": .integer(Int64(salvage.foundElsewhere)),
                "lost": .integer(Int64(salvage.lost.count)),
                "entriesLost": isSnapshot
                    ? salvage.entriesLost.map { .integer(Int64($0)) } ?? .null
                    : .integer(Int64(salvage.lost.count)),
                "path": .string(path),
            ])
    }

    private func repairEtcd(to output: Output) throws {
        try EtcdFile.requireStopped(place.file)
        let rescue: EtcdRescue =
            try place.rescueIfDamaged() ?? EtcdRescue(place, fault: nil, trustsZeros: true)
        place.noteEtcdWrites(after: rescue.root.appliedIndex)
        try EtcdRescueReport(rescue: rescue, place: place).repair(into: target, to: output)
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
            (text, file) = ("users and roles, if there were any: nobody is asked for a name", .null)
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
