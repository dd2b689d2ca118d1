import Basics
import Documents
import Kinds
import Objects
import Rewinding
import Store
import Views

/// Keeps a Helm release in one piece.
extension StateReader {
    /// Adds the changed objects that the namespace's rewound releases have outside of it. Of its
    /// other releases, the cluster-wide ones are only named.
    func addReleaseParts(outside namespace: String, at base: Int64) async throws(APIError) {
        let releases = RewoundReleases(rewind)
        let searched =
            releases.isEmpty
            ? Kinds.all.filter { !$0.isNamespaced } : try await allKinds(in: "", at: base)
        let owned: [ResourceKind] = searched.filter { $0 != .node && Rewind.keepsOwned($0) }
        let changes: [KeyChange]? = try await past.index?.changes(
            in: owned.map { $0.prefix() }, after: base, through: past.newest)
        var isPartial = false
        for kind in owned {
            let all = ObjectName(kind, namespace: "", name: "")
            guard try await access.reach(all) != nil else {
                isPartial = true
                continue
            }
            let range: KeyRange = kind.prefix()
            let written: [Bytes]? = changes?.map(\.key).filter(range.contains)
            for name in try await changed(kind, in: "", since: base, among: written)
            where !has(name) {
                var change = ObjectChange(subject: name)
                try await ifReadable(name) { () async throws(APIError) in
                    let before = try await self.object(name, at: base)
                    change.after = try await self.object(name, at: past.newest)
                    change.before = before
                }
                guard let object = change.after ?? change.before,
                    HelmRecord.release(of: object)?.hasPrefix(namespace + "/") == true
                else { continue }
                if releases.contain(object) {
                    try await access.require(all, at: base)
                    try await addState(name, at: base)
                } else if !kind.isNamespaced, !change.edits.isEmpty {
                    try await access.require(all, at: base)
                    omissions.append(
                        "\(name) is left out: it is outside the namespace; use --change or -A")
                }
            }
        }
        guard isPartial, !releases.isEmpty else { return }
        omissions.append(
            "Helm's objects outside the namespace, if any, are left out for lack of permission to "
                + "list them; --change needs no such search")
    }

    /// Helm refuses to work on a release that is put back to the middle of a run.
    func requireNoHelmRun(at base: Int64) async throws(APIError) {
        for subject in rewind.subjects where !rewind.excludes(subject.name) {
            guard let then = subject.then, HelmRecord(then)?.verb != nil,
                then.revision > past.oldest, let run = try await past.action(at: then.revision),
                run.last.start > base
            else { continue }
            throw .refusal(
                "\(run.command) was running at that time; rewind to \(run.first.start - 1), which "
                    + "is before it, or to \(run.last.revision), which is after it")
        }
    }

    /// Each revision of a release builds on the last, so only the latest can be taken back.
    func requireLatestOfItsReleases(_ action: Action) async throws(APIError) {
        var seen: Set<String> = []
        for record in action.writes.compactMap(\.record)
        where !rewind.excludes(record.place) && seen.insert(record.release).inserted {
            let before = try await latest(of: record, at: action.first.start - 1)
            let after = try await latest(of: record, at: action.last.revision)
            let now = try await latest(of: record, at: past.newest)
            guard before != after, now != after, now != before else { continue }
            let reason = now == nil ? "was uninstalled later" : "has a later revision"
            throw .refusal(
                "the release \(record.name) \(reason); undo that change first, or rewind to "
                    + "\(action.first.start - 1)")
        }
    }

    /// What the release's newest record holds. Unlike its UID, that survives an undo.
    private func latest(of record: HelmRecord, at revision: Int64) async throws(APIError)
        -> [String: String]?
    {
        let stem = record.stem.key
        let versions = try await past.keys(in: .prefix(stem), at: revision).compactMap {
            Int32(String(decoding: $0.key.dropFirst(stem.count), as: UTF8.self))
        }
        guard let newest = versions.max(), let name = ObjectName(key: stem + String(newest).utf8)
        else { return nil }
        return try await object(name, at: revision).map { CoreV1.Secret($0).data }
    }

    /// Says so if the write after the subject's revision was only one of a run of Helm.
    func noteHelmRun(of subject: Subject) async throws(APIError) {
        guard (subject.now ?? subject.then).flatMap(HelmRecord.release) != nil,
            subject.revision < past.newest
        else { return }
        do {
            guard let run = try await past.action(at: subject.revision + 1), run.record != nil,
                run.writes.contains(where: { $0.subject == subject.name })
            else { return }
            omissions.append(
                "the rest of \(run.command) is left out, and so is Helm's record of it; "
                    + "`martlet undo --change \(run.first.start)` takes it back whole")
        } catch {
            guard error.code == 413 else { throw error }
            notes.append("the rest of its Helm release stays as it is")
        }
    }
}
