import Basics
import Documents
import Host
import Keyspace

/// Says what a damaged database of etcd has lost, and runs `repair` on it.
struct EtcdRescueReport {
    /// Of each kind, on standard error.
    private static let linesMax: Int = 10

    let rescue: EtcdRescue
    let place: Place

    private var stale: [EtcdRecord] {
        rescue.state().filter { rescue.history.mayBeStale($0, at: 0) }
    }

    private func text(_ damage: EtcdDamage) -> String {
        place.fileName + (damage.offset.map { " at byte \($0)" } ?? "") + ": " + damage.reason
    }

    private var authLoss: String? {
        if rescue.knowsUsers { return nil }
        if rescue.root.keys == nil { return "users and roles, if there were any" }
        return rescue.root.wholeAuth == nil
            ? "some users or roles" : "perhaps the last changes to users, roles and leases"
    }

    /// The keys whose leases are lost.
    private var orphans: [EtcdRecord] {
        let leases: Set<Int64> = rescue.root.leases
        return rescue.state().filter { $0.lease != 0 && !leases.contains($0.lease) }
    }

    /// For the actions that show data.
    func complain() {
        let losses: [String] =
            rescue.history.losses.map(\.text) + [rescue.logLoss, authLoss].compactMap { $0 }
        for lines in [rescue.damage.map(text), losses.map { "lost: " + $0 }] {
            for line in lines.prefix(Self.linesMax) { Output.complain(line) }
            guard lines.count > Self.linesMax else { continue }
            Output.complain("and \(lines.count - Self.linesMax) more, which `verify` lists")
        }
        Output.complain(summary)
    }

    private var summary: String {
        let rest: String =
            rescue.history.doubtsAll
            ? "the damage cannot be located, so what is shown may be wrong"
            : rescue.history.losses.isEmpty ? "no revision is lost" : "keys may be missing"
        return "\(counted(rescue.state().count, "key")) can be read, of which \(stale.count) may be"
            + " stale; \(rest)"
    }

    func writeLosses(to output: Output) {
        for loss in rescue.history.losses { output.line("lost      \(loss.text)", loss.json) }
        if let text = rescue.logLoss { RepairReport.write(logLoss: text, to: output) }
        for (id, keys) in Dictionary(grouping: orphans, by: \.lease).sorted(by: { $0.key < $1.key })
        {
            RepairReport.write(lostLease: id, keys: keys.count, to: output)
        }
        if let text = authLoss {
            output.line(
                "lost      \(text)", ["part": "lostAuth", "from": .null, "reason": .string(text)])
        }
        output.line(
            "etcd      \(place.fileName): \(summary)",
            [
                "part": "etcd", "path": .string(place.fileName),
                "hasHash": .bool(rescue.file.isSnapshot),
                "keys": .integer(Int64(rescue.state().count)),
                "mayBeStale": .integer(Int64(stale.count)),
            ])
    }

    /// Returns how many changes the result has. A snapshot gets its name only once it is whole.
    private func save(in folder: inout RepairFolder) throws -> Int {
        var closed: EtcdRescue = rescue
        if !rescue.knowsAuthSwitch || rescue.root.isAuthEnabled == true {
            var auth: AuthState = rescue.root.auth
            let changes: [AuthChange] = try folder.close(auth)
            for change in changes { try auth.apply(change) }
            if !changes.isEmpty { closed.root.store(auth) }
        }
        func write(to path: String, without omitted: Set<Bytes>) throws -> Int {
            defer { Files.remove(path + ".new") }
            let changes: Int = try closed.writeSnapshot(
                to: path + ".new", keepsAlarms: false, without: omitted)
            try Files.rename(path + ".new", to: path)
            return changes
        }
        folder.doubtful = rescue.state().filter { rescue.history.trust($0) == .doubtful }.map(\.key)
        if !folder.doubtful.isEmpty { _ = try write(to: folder.withDoubtful, without: []) }
        return try write(to: folder.result, without: Set(folder.doubtful))
    }

    /// Returns whether the result has all that etcd had.
    func repair(into folder: inout RepairFolder, to output: Output) throws -> Bool {
        guard rescue.damage.isEmpty || !rescue.history.records.isEmpty else {
            throw DumpError("\(place.fileName) has no readable key, so nothing was saved")
        }
        let (changes, path): (Int, String) = (try save(in: &folder), folder.result)
        try Files.sync(directory: folder.path)
        for damage in rescue.damage {
            output.line(
                "damage    \(text(damage)); held \(damage.held)",
                [
                    "part": "damage", "offset": damage.offset.map { .integer(Int64($0)) } ?? .null,
                    "reason": .string(damage.reason), "held": .string(damage.held),
                ])
        }
        for record in stale {
            output.document(["part": "stale", "key": .string(record.key.readable)])
        }
        writeLosses(to: output)
        let revision: Int64 = rescue.history.revision
        let isWhole: Bool = rescue.keepsHistory && folder.doubtful.isEmpty
        let isComplete: Bool =
            isWhole && stale.isEmpty && orphans.isEmpty && authLoss == nil && rescue.logLoss == nil
        folder.write(isComplete: isComplete, to: output)
        // Clients have seen what is lost, and must list their keys again.
        let bump: String = isWhole ? "" : " --bump-revision 1000000000 --mark-compacted"
        let restart: String = isWhole ? "" : "\nthen: restart all clients, to clear their caches"
        output.line(
            """
            repaired  \(changes) changes up to revision \(revision)
              from the log                    \(rescue.changesFromLog)
              history                         \(isWhole ? "kept" : "compacted")
              written to                      \(path)
            next: martlet store snapshot restore \(path) --data-dir NEW-DIR\(bump)
              or: etcdutl snapshot restore \(path) --data-dir NEW-DIR\(restart)
            """,
            [
                "part": "repaired", "changes": .integer(Int64(changes)),
                "revision": .integer(revision), "keepsHistory": .bool(isWhole),
                "fromLog": .integer(Int64(rescue.changesFromLog)), "path": .string(path),
            ])
        return isComplete
    }
}
