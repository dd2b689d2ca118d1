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
        if change.new?.spec["resourceClaims"] != nil { dirty.mark(change.reference) }
        guard !waiting.isEmpty, let old: Object = change.old else { return }
        for use in DeviceClaims.uses(of: old) {
            let key: ObjectReference = Self.source(of: use, in: old.namespace)
            waiting[key]?.remove(change.reference)
            if waiting[key]?.isEmpty == true { waiting[key] = nil }
        }
    }

    private static func source(of use: DeviceClaims.Use, in namespace: String) -> ObjectReference {
        ObjectReference(
            use.claim == nil ? .resourceClaimTemplate : .resourceClaim, namespace: namespace,
            name: use.claim ?? use.template ?? "")
    }

    mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let pod: Object = context.view[key], !pod.isBeingDeleted,
            !DeviceClaimController.isDone(pod)
        else { return plan }
        var statuses: [JSON] = pod.status["resourceClaimStatuses"]?.elements ?? []
        var reserved: Set<String> = []
        for use in DeviceClaims.uses(of: pod) {
            let source: ObjectReference = Self.source(of: use, in: pod.namespace)
            let found: Object? = context.view[source]
            let isLost: Bool = use.template != nil && use.claim != nil && found == nil
            if isLost || use.claim == nil {
                guard let name = claim(for: use, of: pod, &plan, &context) else {
                    let template = ObjectReference(
                        .resourceClaimTemplate, namespace: pod.namespace, name: use.template ?? "")
                    waiting[template, default: []].insert(key)
                    continue
                }
                statuses.removeAll { $0["name"] == .string(use.name) }
                statuses.append(["name": .string(use.name), "resourceClaimName": .string(name)])
                continue
            }
            if let found, DeviceClaims.isReserved(found, for: pod) { continue }
            waiting[source, default: []].insert(key)
            guard let found, !pod.podNode.isEmpty, found.status["allocation"] != nil,
                !found.isBeingDeleted, use.template == nil || found.controllerOwner?.uid == pod.uid,
                DeviceClaims.consumers(of: found).count < DeviceClaims.consumersMax,
                reserved.insert(found.name).inserted
            else { continue }
            plan.update(found, to: DeviceClaims.reserving(found, for: pod).json)
        }
        var json: JSON = pod.json
        if !statuses.isEmpty { json.set(.array(statuses), at: "status", "resourceClaimStatuses") }
        plan.update(pod, to: json)
        return plan
    }

    /// The name of the claim that is made for an entry; nil if that is not possible now.
    private func claim(
        for use: DeviceClaims.Use, of pod: Object, _ plan: inout Plan,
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
        let name: String = use.template ?? ""
        guard let template = context.view.object(.resourceClaimTemplate, pod.namespace, name) else {
            return fail("resource claim template \"\(name)\" not found")
        }
        var claim = Object(
            kind: .resourceClaim,
            json: ["apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"]
        )
        for key in ["labels", "annotations"] {
            claim.metadata[key] = template.spec.path("metadata", key)
        }
        var stem: Substring = "\(pod.name)-\(use.name)".prefix(56)
        while stem.last == "." { stem.removeLast() }
        claim.metadata["generateName"] = .string(stem + "-")
        claim.setAnnotation(Self.entryAnnotation, use.name)
        claim.ownerReferences = [OwnerReference(controller: pod)]
        claim.spec = template.spec["spec"] ?? [:]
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
