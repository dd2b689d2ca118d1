import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// The ControllerRevisions of a StatefulSet or DaemonSet, which `kubectl rollout` reads.
struct RevisionHistory {
    static let podLabel: String = "controller-revision-hash"

    /// Oldest first.
    private let revisions: [Object]
    /// Holds the workload's template.
    let latest: Object
    let collisions: Int64

    /// Makes the workload's template the latest revision. Nil if that has to wait.
    static func sync(hashLabel: String, _ work: inout WorkloadPlan) -> RevisionHistory? {
        guard var revisions: [Object] = work.claim(.controllerRevision) else { return nil }
        revisions.sort { number($0) < number($1) }
        let owner: Object = work.owner
        let wanted: JSON = owner.workloadTemplate
        let highest: Int64 = revisions.last.map(number) ?? 0
        var collisions: Int64 = AppsV1.StatefulSet(owner).status.collisionCount ?? 0
        if let found: Object = revisions.last(where: { areEqual(template(of: $0), wanted) }) {
            if number(found) < highest {
                var renumbered = AppsV1.ControllerRevision(found)
                renumbered.revision = highest.saturatingAdd(1)
                work.update(found, to: renumbered.json)
            }
            return RevisionHistory(revisions: revisions, latest: found, collisions: collisions)
        }
        guard !owner.isBeingDeleted else { return nil }
        // A StatefulSet's pods carry the whole name in a label.
        let prefix: Substring = owner.name.prefix(owner.kind == .statefulSet ? 52 : 242)
        var hash: String = TemplateHash.name(wanted, collisions: collisions)
        while let holder = work.view.object(
            .controllerRevision, owner.namespace, "\(prefix)-\(hash)")
        {
            guard work.isDue(NameCollision.retryTime(after: holder, collisions: collisions)) else {
                return nil
            }
            collisions &+= 1
            hash = TemplateHash.name(wanted, collisions: collisions)
        }
        var patch: JSON = wanted
        patch["$patch"] = "replace"
        var revision = AppsV1.ControllerRevision()
        revision.metadata.name = "\(prefix)-\(hash)"
        revision.metadata.labels = CoreV1.PodTemplateSpec(wanted).metadata.labels
        revision.metadata.labels[hashLabel] = hash
        revision.metadata.annotations = owner.annotations
        revision.metadata.ownerReferences = [.init(OwnerReference(controller: owner).json)]
        revision.data = ["spec": ["template": sortingKeys(patch)]]
        revision.revision = highest.saturatingAdd(1)
        return work.create(.controllerRevision, revision.json).map {
            RevisionHistory(revisions: revisions, latest: $0, collisions: collisions)
        }
    }

    static func template(of revision: Object) -> JSON {
        let patch = AppsV1.StatefulSet(AppsV1.ControllerRevision(revision).data ?? .null)
        var template: JSON = patch.spec.template.ifPresent?.json ?? [:]
        template["$patch"] = nil
        return template
    }

    func revision(named name: String) -> Object? {
        revisions.first { $0.name == name }
    }

    /// Deletes the oldest unused revisions beyond the limit; a negative one keeps all. Old ones
    /// that are in use count towards the limit of a DaemonSet, but not of a StatefulSet.
    /// A DaemonSet whose pods are refused keeps its history, to which it may have to return.
    func prune(limit: Int64?, _ work: inout WorkloadPlan, isUsed: (Object) -> Bool) {
        let limit = Int(clamping: limit ?? 10)
        guard limit >= 0, !(work.hasFailed && work.owner.kind == .daemonSet) else { return }
        let old: [Object] = revisions.filter { $0.name != latest.name }
        let unused: [Object] = old.filter { !isUsed($0) }
        let counted: Int = work.owner.kind == .daemonSet ? old.count : unused.count
        for revision in unused.prefix(max(0, counted - limit)) { work.delete(revision) }
    }

    private static func number(_ revision: Object) -> Int64 {
        AppsV1.ControllerRevision(revision).revision
    }

    /// A default that is newer than the revision must not start a rollout.
    private static func areEqual(_ left: JSON, _ right: JSON) -> Bool {
        left == right || defaulted(left) == defaulted(right)
    }

    private static func defaulted(_ template: JSON) -> JSON {
        var holder: JSON = ["spec": ["template": template]]
        holder.set(nil, at: "spec", "template", "metadata", "creationTimestamp")
        Strategy.applyDefaults(.replicaSet, &holder)
        return holder
    }

    /// Go clients compare the data with their own encoding byte by byte.
    private static func sortingKeys(_ json: JSON) -> JSON {
        if let items: [JSON] = json.arrayValue { return .array(items.map(sortingKeys)) }
        guard let object: JSONObject = json.objectValue else { return json }
        let members: [JSONObject.Member] = object.sorted { $0.key < $1.key }.map {
            JSONObject.Member(key: $0.key, value: sortingKeys($0.value))
        }
        return .object(JSONObject(uniqueMembers: members))
    }
}
