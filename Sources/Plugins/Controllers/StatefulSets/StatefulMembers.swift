import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// The pod and the volume claims that belong to each ordinal of a StatefulSet.
struct StatefulMembers {
    let set: Object
    let spec: AppsV1.StatefulSetSpec
    let ordinals: Range<Int64>

    init(_ set: Object) {
        self.set = set
        spec = AppsV1.StatefulSet(set).spec
        let start: Int64 = max(0, spec.ordinals.start)
        ordinals = start..<start.saturatingAdd(max(0, spec.replicas ?? 1))
    }

    func ordinal(of pod: Object) -> Int64? {
        guard let ordinal = Int64(pod.name.dropFirst(set.name.count + 1)), ordinal >= 0,
            pod.name == podName(ordinal)
        else { return nil }
        return ordinal
    }

    private func podName(_ ordinal: Int64) -> String { "\(self.set.name)-\(ordinal)" }

    private func claimName(_ template: CoreV1.PersistentVolumeClaim, _ ordinal: Int64) -> String {
        "\(template.metadata.name)-\(podName(ordinal))"
    }

    func pod(_ ordinal: Int64, revision: Object) -> JSON {
        let template: JSON = RevisionHistory.template(of: revision)
        var pod = CoreV1.Pod(PodTemplate.pod(template, controller: set))
        pod.metadata.name = podName(ordinal)
        pod.metadata.labels[RevisionHistory.podLabel] = revision.name
        pod.spec.hostname = podName(ordinal)
        pod.spec.subdomain = spec.serviceName
        var volumes: [CoreV1.Volume] = []
        var names: Set<String> = []
        for claim in spec.volumeClaimTemplates where names.insert(claim.metadata.name).inserted {
            var volume = CoreV1.Volume()
            volume.name = claim.metadata.name
            volume.persistentVolumeClaim.claimName = claimName(claim, ordinal)
            volumes.append(volume)
        }
        pod.spec.volumes = volumes + pod.spec.volumes.filter { !names.contains($0.name) }
        return labelled(Object(kind: .pod, json: pod.json), ordinal)
    }

    /// The pod with the labels by which a Service selects a single member.
    func labelled(_ pod: Object, _ ordinal: Int64) -> JSON {
        var result: Object = pod
        result.setLabel("statefulset.kubernetes.io/pod-name", podName(ordinal))
        result.setLabel("apps.kubernetes.io/pod-index", String(ordinal))
        return result.json
    }

    /// Creates the missing claims of an ordinal. Returns whether a pod can use all of them.
    @discardableResult
    func createClaims(_ ordinal: Int64, _ work: inout WorkloadPlan) -> Bool {
        for template in spec.volumeClaimTemplates {
            let name: String = claimName(template, ordinal)
            if let claim = work.view.object(.persistentVolumeClaim, set.namespace, name) {
                // The garbage collector is about to delete the claim of a scaled-down pod.
                let isAbandoned: Bool =
                    claim.controllerOwner?.kind == "Pod" && work.view.controller(of: claim) == nil
                guard claim.isBeingDeleted || isAbandoned else { continue }
                work.failCreate("persistentvolumeclaim \(name) is being deleted")
                return false
            }
            var claim: CoreV1.PersistentVolumeClaim = template
            claim.metadata.name = name
            claim.metadata.namespace = set.namespace
            claim.metadata.labels.merge(spec.selector.matchLabels) { $1 }
            let isControlled = claim.metadata.ownerReferences.contains {
                OwnerReference($0.json).isController
            }
            if deletesClaimsWithSet, !isControlled {
                claim.metadata.ownerReferences.append(.init(OwnerReference(controller: set).json))
            }
            if work.create(.persistentVolumeClaim, claim.json) == nil { return false }
        }
        return true
    }

    private var deletesClaimsWithSet: Bool {
        spec.persistentVolumeClaimRetentionPolicy.whenDeleted == "Delete"
    }

    /// Expresses the retention policy as owner references, on which the garbage collector acts.
    /// Returns whether the stored claims already agree with it.
    func applyRetention(_ pods: [(key: Int64, value: Object)], _ work: inout WorkloadPlan) -> Bool {
        let deletesScaled: Bool = spec.persistentVolumeClaimRetentionPolicy.whenScaled == "Delete"
        var isSettled: Bool = true
        for (ordinal, pod) in pods {
            var owner: Object? = deletesClaimsWithSet ? set : nil
            if deletesScaled, !ordinals.contains(ordinal) { owner = pod }
            for template in spec.volumeClaimTemplates {
                let name: String = claimName(template, ordinal)
                guard let claim = work.view.object(.persistentVolumeClaim, set.namespace, name)
                else { continue }
                guard assign(claim, to: owner, from: [set.uid, pod.uid], &work) else { continue }
                isSettled = false
                if ordinals.contains(ordinal), pod.podPhase == "Running" {
                    work.record(.normal, "SuccessfulUpdate", "Updated the owner of claim \(name)")
                }
            }
        }
        if isSettled, !deletesClaimsWithSet {
            // These are the claims of ordinals that were scaled down earlier.
            for claim in work.view.controlled(.persistentVolumeClaim, by: set) {
                if assign(claim, to: nil, from: [set.uid], &work) { isSettled = false }
            }
        }
        return isSettled
    }

    /// Returns whether the claim has to change. A claim with another controller gets no owner.
    private func assign(
        _ claim: Object, to owner: Object?, from uids: [String], _ work: inout WorkloadPlan
    ) -> Bool {
        let stored: [OwnerReference] = claim.ownerReferences
        var wanted: [OwnerReference] = stored.filter { !uids.contains($0.uid) }
        if owner != nil, let other: OwnerReference = wanted.first(where: \.isController) {
            if other.kind != "Pod" { reportConflict(claim, other, &work) }
        } else if let owner {
            let own: OwnerReference? = stored.first { $0.uid == owner.uid && $0.isController }
            wanted.append(own ?? OwnerReference(controller: owner))
        }
        guard Set(wanted) != Set(stored) else { return false }
        var changed: Object = claim
        changed.ownerReferences = wanted
        work.update(claim, to: changed.json)
        return true
    }

    private func reportConflict(
        _ claim: Object, _ other: OwnerReference, _ work: inout WorkloadPlan
    ) {
        work.record(
            .warning, "ConflictingController",
            "The retention policy does not apply to claim \(claim.name), which \(other.kind) "
                + "\(other.name) controls")
    }
}
