import Documents
import Journal
import Kinds
import Objects
import Rewinding
import Views

/// The scope of a restore, whose earlier state is a backup's instead of the history's.
extension StateReader {
    /// Returns the nodes of the new volumes, by the names of the saved claims.
    func add(_ part: SavedPart) async throws(APIError) -> JSON {
        let restore: PartRestore = part.restore
        rewind.allowsMissingData = try request.query.flag("withoutVolumes")
        rewind.isCopy = restore.isCopy
        try await requirePlace(for: restore)
        var taken: [Object] = part.objects.filter(part.takes)
        if restore.isCopy, taken.contains(where: { HelmRecord($0) != nil }) {
            taken.removeAll { HelmRecord($0) != nil }
            omissions.append("Helm's records are left out: they name the original's objects")
        }
        if restore.isCopy, taken.contains(where: PartRestore.isRoute) {
            taken.removeAll(where: PartRestore.isRoute)
            omissions.append(
                "Ingresses, Gateways and routes are left out: they name the original's hosts")
        }
        if restore.isCopy, restore.target.kind == .namespace {
            try await requireFences()
            notes.append(
                "the copy's pods are cut off from everything outside it, and those that use the"
                    + " host's network or can write to a shared volume are held; to let them reach"
                    + " the original, run `kubectl label namespace \(restore.target.name)"
                    + " \(PartRestore.cutOffLabel)-`")
        }
        if restore.isCopy, taken.contains(where: { $0.kind == .cronJob }) {
            notes.append("the CronJobs of the copy are suspended")
        }
        omissions += part.unknown.map { "\($0) is left out: its kind is not served" }
        try await noteLostClusterObjects(of: part, taken: taken)
        let then: [Object] = try await keepingCutOff(taken.map(restore.renamed), by: restore)
        saved = Dictionary((part.objects + then).map { (ObjectName($0), $0) }) { $1 }
        let nodes: JSON = try await placeVolumes(of: part)
        var names: [ObjectName] = then.map { ObjectName($0) }
        for kind in Kinds.all
        where restore.target.kind == .namespace && kind.isNamespaced && Rewind.covers(kind) {
            names += try await past.objects(kind, in: restore.target.name, where: restore.takes)
                .map { ObjectName($0) }
        }
        let releases: Set<String> = Set(then.compactMap { HelmRecord($0)?.release })
        for name in names where takes(name) {
            let (then, now) = (saved?[name], try await object(name, at: past.newest))
            if let then, let now, now.kind.custom != nil, then.status != now.status,
                !part.volumes.isEmpty
            {
                notes.append(
                    "\(name) keeps its present status while the volumes go back; if that status"
                        + " describes"
                        + " their data, delete it first, and it returns as it was saved")
            }
            var subject: Subject = restore.subject(name, then: then, now: now, at: past.newest)
            // A lock that is still as it was saved may change while the old pods stop.
            guard
                subject.mayNeedRewind || rewind.newVolumes[name] != nil
                    || then.map(LeaderLock.isIn) == true
                    || name.kind == .job && then?.hasFinished != now?.hasFinished
            else { continue }
            if let now, !subject.edits.isEmpty {
                subject = restore.subject(
                    name, then: then, now: now, at: past.newest,
                    programs: try await likelyPrograms(in: now))
            }
            if subject.then == nil, let record = subject.now.flatMap({ HelmRecord($0) }) {
                subject.supersedesRelease = releases.contains(record.release)
            }
            try await add(subject)
        }
        if restore.source.kind != .namespace, !restore.isCopy { try await addLocks(of: part) }
        return nodes
    }

    /// A copy stays cut off when it gets the original's objects, even if the namespace was deleted.
    private func keepingCutOff(_ objects: [Object], by restore: PartRestore) async throws(APIError)
        -> [Object]
    {
        guard !restore.isCopy, restore.target.kind == .namespace else { return objects }
        let own: Object? = try await object(restore.target, at: past.newest)
        let system = ObjectName(.namespace, namespace: "", name: "kube-system")
        let witness: Object? = own == nil ? try await object(system, at: past.newest) : own
        guard let scope: String = witness?.label(PartRestore.cutOffLabel) else { return objects }
        notes.append("this is a copy, so it stays cut off, and its CronJobs are suspended")
        return objects.map { saved in
            var kept: Object = saved
            if kept.kind == .namespace { kept.setLabel(PartRestore.cutOffLabel, scope) }
            if kept.kind == .cronJob { kept.spec["suspend"] = true }
            return kept
        }
    }

    /// Adds the leader locks that go back with restored claims. Their other fields stay.
    private func addLocks(of part: SavedPart) async throws(APIError) {
        let pods: [Object] = try await past.objects(.pod, in: part.restore.target.home)
        let claims = Set(part.volumes.keys)
        for lock in PartRestore.locks(following: claims, saved: part.objects, pods: pods) {
            let name = ObjectName(lock)
            guard takes(name), let now = try await object(name, at: past.newest) else { continue }
            let then: Object = LeaderLock.copy(from: lock, to: now)
            try await add(part.restore.subject(name, then: then, now: now, at: past.newest))
        }
    }

    /// Names the cluster-wide objects that the restored Helm releases have lost.
    private func noteLostClusterObjects(of part: SavedPart, taken: [Object]) async throws(APIError)
    {
        let records = taken.compactMap { HelmRecord($0) }.filter { $0.status == "deployed" }
        let definitions = Set(taken.map { "\($0.kind.plural).\($0.kind.group)" })
        for old in part.objects where !old.kind.isNamespaced && !part.restore.takes(old) {
            guard old.kind != .persistentVolume, !definitions.contains(old.name),
                let record = records.first(where: { $0.release == HelmRecord.release(of: old) }),
                try await object(ObjectName(old), at: past.newest) == nil
            else { continue }
            omissions.append(
                "\(ObjectName(old)) is left out: it is outside the namespace; afterwards run"
                    + " `helm rollback \(record.name) \(record.version)"
                    + " -n \(record.place.namespace)`")
        }
    }

    private func requirePlace(for restore: PartRestore) async throws(APIError) {
        let target: ObjectName = restore.target
        let home = ObjectName(.namespace, namespace: "", name: target.home)
        let found: Object? = try await object(home, at: past.newest)
        if found?.isBeingDeleted == true {
            throw .refusal("\(home) is being deleted; restore it once it is gone")
        }
        if found == nil, target != home {
            throw .refusal(
                "\(home) does not exist; create it, or restore it with --namespace")
        }
        if restore.isCopy, try await object(target, at: past.newest) != nil {
            throw .refusal("\(target) exists already; --as takes a new name")
        }
    }

    /// Release 0.7 would run the copy's pods like any others.
    private func requireFences() async throws(APIError) {
        for node in try await past.objects(.node, in: "")
        where node.annotation("martlet.io/release")?.hasPrefix("0.7.") == true {
            throw .refusal(
                "\(node.name) runs release 0.7, which cannot cut a copy off from the original;"
                    + " upgrade it first")
        }
    }

    private func placeVolumes(of part: SavedPart) async throws(APIError) -> JSON {
        let home: String = part.restore.target.home
        let nodes: [Object] = try await past.objects(.node, in: "")
        let bound: [Object] = try await past.objects(.persistentVolume, in: "").filter {
            let volume = CoreV1.PersistentVolume($0)
            return volume.spec.claimRef.namespace == home && volume.status.phase == "Bound"
        }
        let pods: [Object] = try await past.objects(.pod, in: home)
        var placement = VolumePlacement(
            nodes: nodes, volumes: bound, pods: pods + part.objects.filter { $0.kind == .pod })
        var chosen: JSON = [:]
        for (name, volume) in part.volumes.sorted(by: { $0.key < $1.key }) {
            let source = ObjectName(
                .persistentVolumeClaim, namespace: part.restore.source.home, name: name)
            // A claim that is newer than the backup stays, and only its data goes.
            if saved?[source] == nil, !part.restore.isCopy,
                let newer: Object = try await past.objects(.persistentVolumeClaim, in: home)
                    .first(where: { $0.name == name })
            {
                saved?[source] = newer
                let volume: Object? = bound.first { ObjectName($0) == newer.namedVolume }
                if let volume { saved?[ObjectName(volume)] = volume }
            }
            guard let claim: Object = saved?[source], part.takes(claim) else {
                throw .badRequest("the part lacks \(source)")
            }
            let target = ObjectName(part.restore.renamed(claim))
            let old = claim.namedVolume.flatMap { saved?[$0] }
            let policy: String =
                old.map { CoreV1.PersistentVolume($0).spec.persistentVolumeReclaimPolicy }
                ?? "Delete"
            let node: Object? =
                volume.node == nil
                ? placement.place(target.name, earlier: old.flatMap(NewVolume.node(of:)))
                : nodes.first { $0.name == volume.node }
            guard let node, var new = NewVolume(name: volume.name, on: node, policy: policy) else {
                throw .refusal(
                    "no node can take \(target): it must be Ready and schedulable, and suit the "
                        + "node selector and the tolerations of the claim's pod")
            }
            new.saved = old
            rewind.newVolumes[target] = new
            chosen[name] = .string(node.name)
        }
        return chosen
    }
}
