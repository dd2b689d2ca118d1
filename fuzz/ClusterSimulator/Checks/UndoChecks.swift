import Basics
import Documents
import Kinds
import Objects
import Reconciling

/// A rewind or an undo that was carried out.
struct Undoing {
    let prunes: Bool
    /// Just before its commit, just after it, and when the controllers have reacted.
    let before: ClusterView
    let after: ClusterView
    let settled: ClusterView
    private let notes: [String]
    /// The notes about what will still differ.
    private let remainders: [String]

    init(
        _ answer: JSON, prunes: Bool, before: ClusterView, after: ClusterView, settled: ClusterView
    ) {
        (self.prunes, self.before, self.after, self.settled) = (prunes, before, after, settled)
        notes = (answer["notes"]?.elements ?? []).compactMap(\.stringValue)
        remainders = Array(notes.prefix(Int(answer["leftOut"]?.intValue ?? 0)))
    }

    /// Whether the answer admits that the object will not be as it was.
    func excuses(_ object: Object) -> Bool {
        remainders.contains { $0.hasPrefix(object.noted + " ") }
            || object.phase != "Bound" && says("comes back unbound", about: object)
    }

    /// Whether it does so for an owner, or says that this is replaced without what it owns.
    func excusesOwner(of object: Object, in state: ClusterView) -> Bool {
        object.ownerReferences.compactMap { state.object(uid: $0.uid) }.contains {
            excuses($0) || says("what it owns is deleted", about: $0)
        }
    }

    /// Whether the user asked to prune, and was told that all objects of the namespace go.
    func prunesContents(of namespace: Object) -> Bool {
        prunes && notes.contains("all objects of \(namespace.noted) are deleted with it")
    }

    func says(_ words: String, about object: Object) -> Bool {
        notes.contains { $0.hasPrefix(object.noted) && $0.contains(words) }
    }
}

/// The promises of rewinds and undos. They share no code with the engine: objects are compared
/// as flat maps from paths to values.
extension ClusterSimulation {
    /// The scope is as it was, except for what the notes name. A nil namespace stands for all.
    func check(_ undo: Undoing, reaches then: ClusterView, in namespace: String?, rule: String) {
        func isInScope(_ object: Object) -> Bool { namespace ?? object.home == object.home }
        for old in then.judged where isInScope(old) {
            checkReturn(of: old, from: then, undo, rule: rule)
        }
        for new in undo.settled.judged
        where isInScope(new) && then[ObjectReference(new)] == nil && new.controllerOwner == nil
            && memory.requested.contains(new.uid) && !undo.settled.dooms(new) && !undo.excuses(new)
        {
            fail(rule, "\(new.title) is newer, and neither removed nor named")
        }
    }

    /// The action is taken back, and all else stays.
    func check(_ undo: Undoing, undoes deed: RecordedAction) {
        let written: [Object] = deed.written
        let keys: Set<Bytes> = Set(written.map(\.key))
        for now in undo.before.judged where !keys.contains(now.key) {
            // What a removed object owns goes with it, and a claim may return to its old volume.
            guard now.ownerReferences.isEmpty, now.kind != .persistentVolumeClaim else { continue }
            // A later object is not unrelated to the creation of its namespace.
            let home: Object? = written.first { $0.kind == .namespace && $0.name == now.namespace }
            if let home, deed.before.object(uid: home.uid) == nil, undo.prunesContents(of: home) {
                continue
            }
            checkReturn(of: now, from: undo.before, undo, rule: "later")
        }
        for object in written {
            let place = ObjectReference(object)
            let (old, new, now) = (deed.before[place], deed.after[place], undo.before[place])
            if let old, new?.uid != old.uid || new?.isBeingDeleted == true {
                guard now == nil || now?.uid == old.uid, !deed.before.dooms(old) else { continue }
                checkReturn(of: old, from: deed.before, undo, rule: "undo")
                checkDependents(of: old, in: deed.before, undo)
            } else if let old, let new, let now, now.uid == new.uid, !undo.before.dooms(now) {
                checkFields(old: old, new: new, now: now, undo)
            } else if old == nil, let new, let now, now.uid == new.uid, !undo.prunes,
                !now.isBeingDeleted, now.controllerOwner == nil, now.fields != new.fields
            {
                guard undo.after.object(uid: now.uid)?.isBeingDeleted != false else { continue }
                fail("later", "\(now.title) is removed with a later edit")
            } else if old == nil, let new, let left: Object = undo.after.object(uid: new.uid),
                !left.isBeingDeleted, !undo.excuses(left)
            {
                fail("undo", "\(left.title) is neither removed nor named")
            }
        }
    }

    /// Undoing an undo leads back to the state before that.
    func check(_ second: Undoing, returnsFrom first: Undoing) {
        let deed = RecordedAction(before: first.before, after: first.after)
        check(second, undoes: deed)
        for old in first.before.judged where !old.endsByItself && old.kind != .persistentVolumeClaim
        {
            if hasExpired(old, after: first, before: second) { continue }
            checkReturn(of: old, from: first.before, second, rule: "redo")
        }
    }

    /// Whether the first undo left the object and its owners alone, and they then ended by
    /// themselves, as a Job with a time to live does.
    private func hasExpired(_ object: Object, after first: Undoing, before second: Undoing) -> Bool
    {
        let owners = object.ownerReferences.compactMap { first.before.object(uid: $0.uid) }
        return !owners.isEmpty && owners.allSatisfy(\.endsByItself) && second.before.dooms(object)
            && (owners + [object]).allSatisfy {
                first.after.object(uid: $0.uid)?.revision == $0.revision && !first.after.dooms($0)
            }
    }

    /// No claim loses its volume, unless that was decided before.
    func checkData(_ undo: Undoing) {
        for claim in undo.before.all(.persistentVolumeClaim)
        where claim.phase == "Bound" && !undo.before.dooms(claim) {
            let left: Object? = undo.settled.object(uid: claim.uid)
            guard left.map(undo.settled.dooms) ?? true else { continue }
            fail("loss", "\(claim.title) is deleted after an undo without --prune")
        }
    }

    private func checkDependents(of owner: Object, in then: ClusterView, _ undo: Undoing) {
        guard !undo.excuses(owner) else { return }
        let parts: [Object] = then.judged.filter { object in
            owner.kind == .namespace
                ? object.namespace == owner.name
                : object.ownerReferences.contains { $0.uid == owner.uid }
        }
        // One that outlived its owner may have been edited or deleted since.
        let later: Set<Bytes> = Set(
            deeds.filter {
                $0.before.revision > then.revision && $0.after.revision <= undo.before.revision
            }
            .flatMap(\.written).map(\.key))
        for part in parts where !later.contains(part.key) {
            checkReturn(of: part, from: then, undo, rule: "undo")
        }
    }

    /// The object is there as it was in `then`, and stays.
    private func checkReturn(of old: Object, from then: ClusterView, _ undo: Undoing, rule: String)
    {
        let place = ObjectReference(old)
        let isOwned: Bool = (undo.before[place] ?? old).controllerOwner != nil
        guard old.kind == .persistentVolumeClaim || (old.controllerOwner == nil && !isOwned),
            !then.dooms(old), !undo.excuses(old), !undo.excusesOwner(of: old, in: then)
        else { return }
        if let home: Object = then.object(.namespace, "", old.namespace), undo.excuses(home) {
            return
        }
        let mayGo: Bool =
            old.endsByItself
            || (undo.before[place] ?? old).ownerReferences.contains {
                ["Pod", "Job"].contains($0.kind)
            }
                && old.kind != .persistentVolumeClaim
        for state in mayGo ? [undo.after] : [undo.after, undo.settled] {
            guard let found: Object = state[place], !found.isBeingDeleted else {
                return fail(rule, "\(old.title) is missing, and no note names it")
            }
            guard let path: String = old.firstDifference(from: found) else { continue }
            return fail(rule, "\(old.title) differs in \(path), and no note names it")
        }
    }

    /// An edit from `old` to `new` is taken out of `now`.
    private func checkFields(old: Object, new: Object, now: Object, _ undo: Undoing) {
        guard now.controllerOwner == nil, now.kind != .persistentVolumeClaim else { return }
        guard let found: Object = undo.after[ObjectReference(now)] else {
            return fail("later", "\(now.title) is missing after the undo of an edit")
        }
        let (before, after, present, result) = (old.fields, new.fields, now.fields, found.fields)
        for path in Set([before, after, present, result].flatMap(\.keys)).sorted() {
            let isKept: Bool = result[path] == present[path]
            if before[path] == after[path] {
                if isKept || undo.excuses(now) { continue }
                fail("later", "\(now.title) has lost the later value of \(path)")
            } else if result[path] != before[path], !(isKept && undo.excuses(now)) {
                fail("undo", "\(now.title) is not back in \(path), and no note names it")
            } else if !isKept, present[path] != after[path], !undo.says("later", about: now) {
                fail("later", "\(now.title): a later value of \(path) is overwritten silently")
            }
        }
    }
}

extension RecordedAction {
    /// The judged objects that it created, edited or deleted.
    var written: [Object] {
        let created: [Object] = after.judged.filter { before[ObjectReference($0)] == nil }
        return created
            + before.judged.filter { old in
                guard let new: Object = after.object(uid: old.uid) else { return true }
                return new.revision != old.revision
                    && (new.fields != old.fields || new.isBeingDeleted != old.isBeingDeleted
                        || new.ownerReferences != old.ownerReferences)
            }
    }
}

extension ClusterView {
    /// The objects of the kinds that users write, other than pods that controllers keep up.
    var judged: [Object] {
        let kinds: [ResourceKind] = [
            .namespace, .configMap, .service, .networkPolicy, .podDisruptionBudget, .resourceQuota,
            .persistentVolumeClaim,
        ]
        return (kinds + Manifests.workloads).flatMap(all).filter {
            $0.kind != .pod || $0.controllerOwner == nil
        }
    }

    /// Whether the object goes if nobody does anything.
    func dooms(_ object: Object) -> Bool {
        if object.isBeingDeleted { return true }
        if self.object(.namespace, "", object.namespace)?.isBeingDeleted == true { return true }
        if object.kind == .persistentVolumeClaim, isScaledAway(object) { return true }
        return !object.ownerReferences.isEmpty
            && object.ownerReferences.allSatisfy { owner in
                guard let found: Object = self.object(uid: owner.uid) else { return true }
                return !found.finalizers.contains("orphan") && dooms(found)
            }
    }

    /// Claims are named `data-SET-ORDINAL`.
    private func isScaledAway(_ claim: Object) -> Bool {
        if claim.controllerOwner?.kind == "Pod" { return true }
        let pod = String(claim.name.dropFirst("data-".count))
        guard let dash: String.Index = pod.lastIndex(of: "-"),
            let ordinal = Int64(pod[dash...].dropFirst()),
            let set: Object = object(.statefulSet, claim.namespace, String(pod[..<dash]))
        else { return false }
        return set.spec.path("persistentVolumeClaimRetentionPolicy", "whenScaled") == "Delete"
            && ordinal >= set.spec["replicas"]?.intValue ?? 1
            && object(.pod, claim.namespace, pod) != nil
    }
}

extension Object {
    /// As the notes of an undo name it.
    fileprivate var noted: String { "\(kind.qualifiedKind.lowercased())/\(name)" }
    fileprivate var home: String { kind == .namespace ? name : namespace }
    fileprivate var endsByItself: Bool { kind == .pod || kind == .job }

    /// What a user has asked for, by path. A variable is one value, wherever it is in its list.
    fileprivate var fields: [String: JSON] {
        var found: [String: JSON] = [:]
        func add(_ json: JSON?, at path: String) {
            if let members: JSONObject = json?.objectValue {
                for member in members { add(member.value, at: "\(path).\(member.key)") }
            } else if let items: [JSON] = json?.arrayValue {
                for (index, item) in items.enumerated() {
                    let place: String = "\(path)[\(item["name"]?.stringValue ?? "\(index)")]"
                    if path.hasSuffix(".env") { found[place] = item } else { add(item, at: place) }
                }
            } else if !path.hasSuffix("controller-uid") {
                found[path] = json
            }
        }
        add(metadata["labels"], at: "labels")
        add(json["data"], at: "data")
        add(json["spec"], at: "spec")
        // The scheduler and the address allocator choose these.
        for path in ["spec.nodeName", "spec.clusterIP", "spec.clusterIPs[0]"] { found[path] = nil }
        // A binding copies this one from the node.
        if kind == .pod { found["labels.topology.kubernetes.io/zone"] = nil }
        return found
    }

    fileprivate func firstDifference(from other: Object) -> String? {
        guard other.revision != revision || other.uid != uid else { return nil }
        var (own, others): ([String: JSON], [String: JSON]) = (fields, other.fields)
        // A claim that had no volume has no data to keep.
        if kind == .persistentVolumeClaim, phase != "Bound" {
            (own["spec.volumeName"], others["spec.volumeName"]) = (nil, nil)
        }
        return Set(own.keys).union(others.keys).sorted().first { own[$0] != others[$0] }
    }
}
