import ClusterView
import Documents
import Kinds
import Objects
import PodRules
import Views

extension Examination {
    /// From claims to their classes, volumes and nodes.
    func checkStorage() {
        for claim in living(.persistentVolumeClaim) {
            let typed = CoreV1.PersistentVolumeClaim(claim)
            let (id, volume) = (
                ObjectID(claim), ObjectID(.persistentVolume, "", typed.spec.volumeName)
            )
            if typed.status.phase == "Lost" {
                report(
                    Finding(
                        "ClaimLost", id, "has lost \(volume)",
                        next: "create the volume again, or run \(Self.restore(id))",
                        related: [volume]))
            } else if typed.status.phase != "Bound" {
                if require(volume, by: id, "asks for") == nil { checkPending(claim) }
            } else if let bound = view[volume] {
                checkNode(of: bound, claim: id)
            }
        }
        for volume in living(.persistentVolume) {
            let (id, status) = (ObjectID(volume), CoreV1.PersistentVolume(volume).status)
            guard status.phase == "Failed" else { continue }
            report(
                Finding(
                    "VolumeFailed", id, "could not be reclaimed", evidence: [status.message],
                    next: "see \(id.kubectl("describe"))"))
        }
    }

    private static func restore(_ claim: ObjectID) -> String {
        "`martlet backup restore --claim \(claim.namespace)/\(claim.name)`"
    }

    private func checkPending(_ claim: Object) {
        let id = ObjectID(claim)
        let name = VolumeRules.className(of: claim).flatMap { $0.isEmpty ? nil : $0 }
        let classID = name.map { ObjectID(.storageClass, "", $0) }
        // A class that only pairs claims with existing volumes needs no object.
        if let classID, view.lacks(classID), view.isLoaded(.persistentVolume),
            !lookups.volumeClasses.contains(classID.name)
        {
            require(classID, by: id, "asks for")
            return
        }
        let storageClass = classID.flatMap { view[$0] }.map { StorageV1.StorageClass($0) }
        let hasVolumes: Bool = name.map(lookups.volumeClasses.contains) == true
        let warning = latestEvent(of: claim) {
            // The event outlives the lack of the class, and also comes if none is needed.
            let isOfLack = $0.message.hasPrefix("StorageClass") && $0.message.hasSuffix("not found")
            return $0.type == "Warning" && !(isOfLack && (storageClass != nil || hasVolumes))
        }
        let isImmediate =
            storageClass.map { $0.volumeBindingMode != "WaitForFirstConsumer" }
            ?? classID.map(view.lacks) ?? true
        // Nothing records when a claim got its first consumer, so that pod reports the wait.
        guard warning != nil || isImmediate else {
            return remark(id, "gets its volume only when a pod that uses it has a node")
        }
        let patience: Int64 = warning == nil && storageClass != nil ? 120 : 10
        guard hasPassed(patience, since: claim.creationTimestamp) else {
            return wait(id, "waits for a volume")
        }
        let lack =
            name.map { "no free volume suits it, and the class \($0) has provided none" }
            ?? "it has no StorageClass, and no free volume suits it"
        report(
            Finding(
                "ClaimPending", id, "gets no volume", evidence: [warning?.message ?? lack],
                next: "check its class, size and access modes in \(id.kubectl("describe"))",
                related: [classID ?? ObjectID(.storageClass), ObjectID(.persistentVolume)]))
    }

    private func checkNode(of volume: Object, claim: ObjectID) {
        let sources = [ObjectID(volume), ObjectID(.node)]
        if volume.annotation("pv.kubernetes.io/provisioned-by") == VolumeRules.localProvisioner,
            let name = volume.annotation(VolumeRules.selectedNode)
        {
            let node = ObjectID(.node, "", name)
            if view.lacks(node) {
                let local: String =
                    name.hasPrefix("node-") ? " (in a local cluster, raise --nodes again)" : ""
                report(
                    Finding(
                        "ClaimStranded", claim,
                        "has its data on the removed node \(name), so no pod can use it",
                        next: "rejoin that host\(local), or run \(Self.restore(claim))",
                        sources: [ObjectID(volume), node], fault: .cluster))
            } else if let cause = outage(ofNode: name) {
                report(
                    Finding(
                        "ClaimUnreachable", claim, "has its data on \(node), which is not Ready",
                        next: "bring that host back", sources: [ObjectID(volume), node],
                        fault: .cluster), under: cause)
            } else if let lost = view[node]?.annotation("martlet.io/lost-volumes"),
                lost.split(separator: ",").contains(volume.uid[...])
            {
                report(
                    Finding(
                        "ClaimDataMissing", claim, "has no data on \(node), so no pod can use it",
                        evidence: [
                            "its directory is gone, or another machine now has the node's name"
                        ], next: "put the directory back, or run \(Self.restore(claim))",
                        sources: [ObjectID(volume), node], fault: .cluster))
            }
            return
        }
        let required = CoreV1.PersistentVolume(volume).spec.nodeAffinity.required.ifPresent
        guard matchesNoNode(NodeAffinity(selector: required?.json)) else { return }
        report(
            Finding(
                "NoMatchingNode", claim, "is bound to \(ObjectID(volume)), which no node can reach",
                next: "compare the volume's nodeAffinity with `kubectl get nodes --show-labels`",
                sources: sources))
    }

    /// Whether it is known that none of the nodes fits.
    func matchesNoNode(_ affinity: NodeAffinity) -> Bool {
        !affinity.matchesEverything && view.isLoaded(.node)
            && !lookups.nodeLabels.contains { affinity.matches(name: $0.name, labels: $0.labels) }
    }
}
