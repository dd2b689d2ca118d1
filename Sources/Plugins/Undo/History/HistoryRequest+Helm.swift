import Basics
import Documents
import Identity
import Kinds
import Objects
import Rewinding

extension HistoryRequest {
    static let helmManager: String = "helm"

    /// A dry run of the writes that `helm upgrade --install` makes for the output of
    /// `helm template`. It goes by the objects' annotations and managed fields, not by the
    /// release's records.
    func upgrade(of release: String, to manifests: [JSON], _ past: Past) async throws(APIError)
        -> StagedCommit
    {
        guard !release.isEmpty else { throw .badRequest("helmRelease must not be empty") }
        let given: String = try query.namespace()
        let home: String = given.isEmpty ? "default" : given
        var objects: [JSON] = manifests.filter {
            $0.path("metadata", "annotations", "helm.sh/hook") == nil
        }
        for index in objects.indices {
            objects[index].set("Helm", at: "metadata", "labels", "app.kubernetes.io/managed-by")
            for (key, value) in [(HelmRecord.nameKey, release), (HelmRecord.namespaceKey, home)] {
                objects[index].set(.string(value), at: "metadata", "annotations", key)
            }
        }
        let commit: StagedCommit = try await applied(
            objects, isDryRun: true, manager: Self.helmManager, definesKinds: true)
        if objects.count < manifests.count { commit.notes.append("the chart's hooks are left out") }
        for change in commit.changes {
            guard let old: Object = change.before, old.kind != .customResourceDefinition,
                HelmRecord.release(of: old) != "\(home)/\(release)"
            else { continue }
            throw .badRequest("\(change.subject) exists and is not part of the release \(release)")
        }
        Self.noteConflicts(in: commit, of: Self.helmManager)
        let kept: Set<ObjectName> = Set(commit.changes.map(\.subject))
        var isPartial: Bool = false
        for kind in Kinds.all where Rewind.covers(kind) && kind != .node {
            let all = ObjectName(kind, namespace: home, name: "")
            guard try await caller.may(all.access("list")) else {
                isPartial = true
                continue
            }
            var dropped: [Object] = []
            try await scan(kind.prefix(namespace: all.namespace), past, at: past.newest) { stored in
                // The ReplicaSets of a Deployment have its annotations too.
                guard let object = try? Past.decode(stored, kind), object.controllerOwner == nil,
                    object.annotation(HelmRecord.nameKey) == release,
                    object.annotation(HelmRecord.namespaceKey) == home,
                    !object.isKeptByHelm,
                    !kept.contains(ObjectName(object))
                else { return }
                dropped.append(object)
            }
            for object in dropped {
                touched?.add("list", all)
                try await commit.delete(object)
                commit.notes.append("\(ObjectName(object)) is deleted: the chart no longer has it")
            }
        }
        if isPartial {
            commit.notes.append(
                "kinds that you may not list were not searched for what Helm deletes")
        }
        return commit
    }
}
