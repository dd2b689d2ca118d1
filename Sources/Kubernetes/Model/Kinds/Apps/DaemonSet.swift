import Basics
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let daemonSet: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "DaemonSet", plural: "daemonsets", shortNames: ["ds"],
        categories: ["all"], subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.defaults = { $0.update("spec", applyDefaults) }
        rules.prepareCreate = { set, _ in
            set["status"] = [
                "currentNumberScheduled": 0, "numberMisscheduled": 0, "desiredNumberScheduled": 0,
                "numberReady": 0,
            ]
            set.templateGeneration = max(1, set.templateGeneration)
        }
        rules.prepareUpdate = { set, update in
            let isSame: Bool = set.path("spec", "template") == update.old.path("spec", "template")
            set.templateGeneration = update.old.templateGeneration.saturatingAdd(isSame ? 0 : 1)
        }
        rules.validate = { validate($0["spec"]) }
        rules.validateUpdate = { $0["spec"].immutable(["selector"], $1.old["spec"]) }
        rules.validateStatus = { $0["status"].checkCounters(old: $1.old["status"]) }
        rules.warnAboutPodSpec(at: "spec", "template", "spec")
        rules.table = TablePrinter(columns)
    }
}

private let generationAnnotation: String = "deprecated.daemonset.template.generation"

extension JSON {
    fileprivate var templateGeneration: Int64 {
        get { Int64(text(at: "metadata", "annotations", generationAnnotation)) ?? 0 }
        set {
            self.set(.string(String(newValue)), at: "metadata", "annotations", generationAnnotation)
        }
    }
}

private func applyDefaults(_ spec: inout JSON) {
    spec.fill(["revisionHistoryLimit": 10])
    spec.update("updateStrategy") { strategy in
        strategy.fill(["type": "RollingUpdate"])
        guard strategy["type"] == "RollingUpdate" else { return }
        strategy.update("rollingUpdate") { $0.fill(["maxUnavailable": 1, "maxSurge": 0]) }
    }
    spec.update("template", Defaults.applyPodTemplate)
}

private func validate(_ spec: Field) {
    spec.checkTemplateSelector()
    spec["template"].checkPodTemplate()
    spec["template"].checkRunsForever()
    spec.notNegative("minReadySeconds", "revisionHistoryLimit")
    let strategy: Field = spec["updateStrategy"]
    strategy.holding(strategy["type"].json).oneOf(["OnDelete", "RollingUpdate"])
    guard strategy["type"].text == "RollingUpdate" else { return }
    let unavailable: Field = strategy["rollingUpdate"]["maxUnavailable"]
    let surge: Field = strategy["rollingUpdate"]["maxSurge"]
    unavailable.checkShare()
    surge.checkShare()
    if unavailable.isZeroShare, surge.isZeroShare {
        unavailable.required("may not be 0 when `maxSurge` is 0")
    }
    if !unavailable.isZeroShare, !surge.isZeroShare { surge.invalid("needs maxUnavailable: 0") }
}

private let columns: [Column<AppsV1.DaemonSet>] = [
    .name,
    .integer("Desired", "Nodes that should run the pod.") { $0.status.desiredNumberScheduled },
    .integer("Current", "Nodes that run the pod.") { $0.status.currentNumberScheduled },
    .integer("Ready", "Nodes with a ready pod.") { $0.status.numberReady },
    .integer("Up-to-date", "Nodes with the newest template.") { $0.status.updatedNumberScheduled },
    .integer("Available", "Nodes with an available pod.") { $0.status.numberAvailable },
    .text("Node Selector", "Labels that a node needs.") {
        $0.spec.template.spec.nodeSelector.map { "\($0.key)=\($0.value)" }.sorted().cell(
            empty: "<none>")
    },
    .age, .containers, .images, .selector,
]
