import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Makes a pod's ResourceClaims from their templates, and reserves the claims of a pod that got
/// its node without the scheduler.
struct PodClaimController: Reconciler {
    /// On a claim from a template: the entry of the pod that it was made for.
    static let entryAnnotation: String = "resource.kubernetes.io/pod-claim-name"

    let component: String = "resource_claim"
    /// The pods that wait for a claim or a template, by its key.
    private var waiting: [ObjectReference: Set<ObjectReference>] = [:]

    var observedKinds: [ResourceKind]? { [.pod, .resourceClaim, .resourceClaimTemplate] }

    func attribution(for kind: ResourceKind) -> Attribution {
        .account("resource-claim-controller")
    }

    mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard change.kind == .pod else {
            for pod in (waiting.removeValue(forKey: change.reference) ?? []).sorted() {
                dirty.mark(pod)
            }
            return
        }
        if let pod = change.new, !CoreV1.Pod(pod).spec.resourceClaims.isEmpty {
            dirty.mark(change.reference)
        }
        guard !waiting.isEmpty, let old: Object = change.old else { return }
        for use in DeviceClaims.uses(of: old) {
            guard let key = Self.source(of: use, in: old.namespace) else { continue }
            waiting[key]?.remove(change.reference)
            if waiting[key]?.isEmpty == true { waiting[key] = nil }
        }
    }

    private static func source(of use: DeviceClaims.Use, in namespace: String) -> ObjectReference? {
        let kind: ResourceKind = use.claim == nil ? .resourceClaimTemplate : .resourceClaim
        return (use.claim ?? use.template).map {
            ObjectReference(kind, namespace: namespace, name: $0)
        }
    }

    mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let pod: Object = context.view[key], !pod.isBeingDeleted,
            !DeviceClaimController.isDone(pod)
        else { return plan }
        var statuses = CoreV1.Pod(pod).status.resourceClaimStatuses
        var reserved: Set<String> = []
        for use in DeviceClaims.uses(of: pod) {
            guard let source = Self.source(of: use, in: pod.namespace) else { continue }
            let found: Object? = context.view[source]
            if let templateName = use.template, use.claim == nil || found == nil {
                let template = ObjectReference(
                    .resourceClaimTemplate, namespace: pod.namespace, name: templateName)
                guard let name = claim(for: use, of: pod, from: template, &plan, &context) else {
                    waiting[template, default: []].insert(key)
                    continue
                }
                var status = CoreV1.PodResourceClaimStatus()
                status.name = use.name
                status.resourceClaimName = name
                statuses.removeAll { $0.name == use.name }
                statuses.append(status)
                continue
            }
            if let found, DeviceClaims.isReserved(found, for: pod) { continue }
            waiting[source, default: []].insert(key)
            guard let found, !pod.podNode.isEmpty, DeviceClaims.allocation(of: found).exists,
                !found.isBeingDeleted, use.template == nil || found.controllerOwner?.uid == pod.uid,
                DeviceClaims.consumers(of: found).count < DeviceClaims.consumersMax,
                reserved.insert(found.name).inserted
            else { continue }
            plan.update(found, to: DeviceClaims.reserving(found, for: pod).json)
        }
        var changed = CoreV1.Pod(pod)
        if !statuses.isEmpty { changed.status.resourceClaimStatuses = statuses }
        plan.update(pod, to: changed.json)
        return plan
    }

    /// The name of the claim that is made for an entry; nil if that is not possible now.
    private func claim(
        for use: DeviceClaims.Use, of pod: Object, from source: ObjectReference, _ plan: inout Plan,
        _ context: inout ReconcileContext
    ) -> String? {
        let made: [Object] = context.view.controlled(.resourceClaim, byUID: pod.uid)
        if let claim = made.first(where: {
            $0.namespace == pod.namespace && $0.annotation(Self.entryAnnotation) == use.name
        }) {
            return claim.name
        }
        func fail(_ problem: String) -> String? {
            let message: String = "PodResourceClaim \(use.name): \(problem)"
            plan.record(EventRecord(.warning, "FailedResourceClaimCreation", message, about: pod))
            return nil
        }
        guard let stored = context.view[source] else {
            return fail("resource claim template \"\(source.name)\" not found")
        }
        let template = ResourceV1.ResourceClaimTemplate(stored).spec
        var claim = ResourceV1.ResourceClaim(ResourceKind.resourceClaim.emptyObject)
        claim.metadata.labels = template.metadata.labels
        claim.metadata.annotations = template.metadata.annotations
        var stem: Substring = "\(pod.name)-\(use.name)".prefix(56)
        while stem.last == "." { stem.removeLast() }
        claim.metadata.generateName = stem + "-"
        claim.metadata.annotations[Self.entryAnnotation] = use.name
        claim.metadata.ownerReferences = [.init(OwnerReference(controller: pod).json)]
        claim.spec = template.spec.ifPresent ?? ResourceV1.ResourceClaimSpec()
        do throws(APIError) {
            let object = try context.make(.resourceClaim, claim.json, namespace: pod.namespace)
            plan.create(object)
            return object.name
        } catch {
            plan.fail(error.message)
            return fail(error.message)
        }
    }
}
