import Documents
public import Objects

extension ResourceKind {
    public static let eventV1Events: ResourceKind = ResourceKind(
        group: "events.k8s.io", version: "v1", kind: "Event", plural: "events", shortNames: ["ev"],
        storage: .converted(.event, toStorage: convertToStorage, fromStorage: convertFromStorage)
    ) { rules in
        rules.createsOnUpdate = true
        let reference: [String] = [
            "kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath",
        ]
        rules.selectableFields = [
            "reason", "type", SelectableField("reportingController", paths: ["reportingComponent"]),
        ]
        rules.selectableFields += reference.map {
            SelectableField("regarding.\($0)", paths: ["involvedObject.\($0)"])
        }
    }
}

private let renamedFields: [(served: String, stored: String)] = [
    ("regarding", "involvedObject"), ("note", "message"),
    ("reportingController", "reportingComponent"), ("deprecatedSource", "source"),
    ("deprecatedFirstTimestamp", "firstTimestamp"), ("deprecatedLastTimestamp", "lastTimestamp"),
    ("deprecatedCount", "count"),
]

private func convertToStorage(_ event: JSON) -> JSON {
    var result: JSON = event
    for field in renamedFields {
        result[field.served] = nil
        result[field.stored] = event[field.served]
    }
    for key in ["reportingComponent", "reportingInstance"] { result[key] = result[key] ?? "" }
    return result
}

private func convertFromStorage(_ event: JSON) -> JSON {
    var result: JSON = event
    for field in renamedFields {
        result[field.stored] = nil
        result[field.served] = event[field.stored]
    }
    for key in ["reportingController", "reportingInstance"] where result[key] == "" {
        result[key] = nil
    }
    return result
}
