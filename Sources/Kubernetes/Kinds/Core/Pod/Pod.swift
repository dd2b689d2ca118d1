import Documents
public import Objects
import Views

extension ResourceKind {
    public static let pod: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Pod", plural: "pods", shortNames: ["po"],
        categories: ["all"],
        subresources: [.binding, .ephemeralContainers, .eviction, .log, .resize, .status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.returnsDeletedObject = true
        rules.validateCreate = { new in Validation.run(new) { $0.checkPod(new.json, old: nil) } }
        rules.validateUpdate = { new, update in
            Validation.run(new) { $0.checkPod(new.json, old: update.old) }
        }
        rules.defaults = Defaults.applyPod
        rules.prepareCreate = { pod, _ in
            Defaults.admitPod(&pod)
            pod["status"] = ["phase": "Pending", "qosClass": .string(QOSClass.of(pod))]
        }
        rules.prepareUpdate = { pod, update in
            guard update.subresource == .status else { return }
            pod.set(
                update.old.path("metadata", "ownerReferences"), at: "metadata", "ownerReferences")
            pod.set(update.old.path("status", "qosClass"), at: "status", "qosClass")
        }
        rules.gracePeriod = gracePeriod
        rules.selectableFields = [
            "spec.nodeName", "spec.restartPolicy", "spec.schedulerName", "spec.serviceAccountName",
            "status.phase", "status.podIP", "status.nominatedNodeName",
            SelectableField("spec.host", paths: ["spec.nodeName"]),
            SelectableField("spec.hostNetwork", absent: "false"),
            SelectableField("status.podIPs", paths: ["status.podIPs.ip"]),
        ]
        rules.table = .pod
    }
}

/// The requested period, or else the pod's own. An unbound or finished pod has none.
private func gracePeriod(_ pod: Object, requested: Int64?) -> Int64 {
    let current: Int64? = pod.isBeingDeleted ? pod.deletionGracePeriodSeconds ?? 0 : nil
    if current == 0 { return 0 }
    let view = CoreV1.Pod(pod)
    let isFinished: Bool = ["Failed", "Succeeded"].contains(view.status.phase)
    if current == nil, view.spec.nodeName.isEmpty || isFinished { return 0 }
    let seconds: Int64 = requested ?? current ?? view.spec.terminationGracePeriodSeconds ?? 30
    return seconds < 0 ? 1 : seconds
}
