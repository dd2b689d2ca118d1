import Basics
import Documents
public import Objects
import PodRules
import Views

extension ResourceKind {
    public static let pod: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Pod", plural: "pods", shortNames: ["po"],
        categories: ["all"],
        subresources: [
            .attach, .binding, .ephemeralContainers, .eviction, .exec, .log, .portForward, .proxy,
            .resize, .status,
        ]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.returnsDeletedObject = true
        rules.defaults = Defaults.applyPod
        rules.prepareCreate = prepareCreate
        rules.prepareUpdate = PodUpdate.prepare
        rules.validate = { pod in
            let spec: Field = pod["spec"]
            pod["metadata"]["annotations"].checkPodAnnotations(spec)
            spec.checkPodSpec()
            for container in spec.allContainers { container["image"].check(TextRules.trimmed) }
            for volume in spec["volumes"].items {
                volume["image"].present?["reference"].require()
                guard spec["serviceAccountName"].isEmpty else { continue }
                for source in volume["projected"]["sources"].items {
                    source["serviceAccountToken"].forbid("needs a serviceAccountName")
                }
            }
        }
        rules.validateCreate = { pod in
            let spec: Field = pod["spec"]
            spec["ephemeralContainers"].forbid("use the ephemeralcontainers subresource")
            if !spec["schedulingGates"].isEmpty {
                spec["nodeName"].forbid("the pod has scheduling gates")
            }
            pod.checkProfilesAgree()
        }
        rules.validateUpdate = PodUpdate.validate
        rules.validateStatus = PodUpdate.validateStatus
        rules.warnAboutPodSpec(at: "spec")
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

private func prepareCreate(_ pod: inout JSON, now: WallTime) {
    pod["status"] = ["phase": "Pending", "qosClass": .string(QOSClass.of(pod))]
    if !pod.items(at: "spec", "schedulingGates").isEmpty {
        let condition: JSON = [
            "type": "PodScheduled", "status": "False", "reason": "SchedulingGated",
            "message": "The pod has scheduling gates", "lastTransitionTime": .string(now.rfc3339),
        ]
        pod.set([condition], at: "status", "conditions")
    }
    ProfileAnnotations.copyToFields(&pod)
    guard let labels: JSON = pod.path("metadata", "labels") else { return }
    pod.update("spec") { spec in
        spec.updateEach("topologySpreadConstraints") { resolveLabelKeys(&$0, labels) }
        spec.updatePresent("affinity") { affinity in
            for key in ["podAffinity", "podAntiAffinity"] {
                affinity.updatePresent(key) { terms in
                    terms.updateEach(Field.requiredTerms) { resolveLabelKeys(&$0, labels) }
                    terms.updateEach(Field.preferredTerms) {
                        $0.updatePresent("podAffinityTerm") { resolveLabelKeys(&$0, labels) }
                    }
                }
            }
        }
    }
}

/// Adds the pod's values of `matchLabelKeys` and `mismatchLabelKeys` to a term's selector.
private func resolveLabelKeys(_ term: inout JSON, _ labels: JSON) {
    guard term["labelSelector"] != nil else { return }
    var expressions: [JSON] = term.items(at: "labelSelector", "matchExpressions")
    var seen: Set<JSON> = Set(expressions)
    for (list, relation) in [("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn")] {
        for key in term.items(at: list) {
            guard let value: JSON = labels[key.stringValue ?? ""] else { continue }
            let expression: JSON = ["key": key, "operator": .string(relation), "values": [value]]
            if seen.insert(expression).inserted { expressions.append(expression) }
        }
    }
    if !expressions.isEmpty {
        term.set(.array(expressions), at: "labelSelector", "matchExpressions")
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
