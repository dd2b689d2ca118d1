import Documents
public import Objects

extension ResourceKind {
    public static let event: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Event", plural: "events", shortNames: ["ev"]
    ) { rules in
        rules.requiresQualifiedFinalizers = false
        rules.createsOnUpdate = true
        rules.name = NameRules.pathSegment
        rules.validate = { new in Validation.run(new) { $0.checkEvent(new.json) } }
        rules.selectableFields = [
            "involvedObject.kind", "involvedObject.namespace", "involvedObject.name",
            "involvedObject.uid", "involvedObject.apiVersion", "involvedObject.resourceVersion",
            "involvedObject.fieldPath", "reason", "reportingComponent", "type",
            SelectableField("source", paths: ["source.component", "reportingComponent"]),
        ]
        rules.table = .event
    }
}
