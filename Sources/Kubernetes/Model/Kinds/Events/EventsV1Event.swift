import Documents
public import Objects

extension ResourceKind {
    public static let eventV1Events: ResourceKind = ResourceKind(
        group: "events.k8s.io", version: "v1", kind: "Event", plural: "events", shortNames: ["ev"],
        storage: .converted(.event, toStorage: convertToStorage, fromStorage: convertFromStorage)
    ) { rules in
        rules.createsOnUpdate = true
        rules.validateCreate = { event in
            event["metadata"]["name"].optional(NameRules.dnsSubdomain)
            event["eventTime"].requirePresent()
            event["reportingController"].require(NameRules.qualifiedName)
            if !["Normal", "Warning"].contains(event["type"].text) {
                event["type"].orEmpty.invalid("must be Normal or Warning")
            }
            let stored: Field = event.holding(convertToStorage(event.json))
            for field in stored.members(["firstTimestamp", "lastTimestamp", "count", "source"])
            where field.json != [:] { field.invalid("is deprecated and must not be set") }
        }
        rules.validate = { event in
            guard let series: Field = event["series"].present else { return }
            series["count"].orZero.atLeast(2)
            series["lastObservedTime"].requirePresent()
        }
        rules.validateUpdate = { event, update in
            event.immutable(
                [
                    "reason", "type", "eventTime", "action", "related", "reportingController",
                    "reportingInstance",
                ], update.old)
            for field in renamedFields where field.served != "reportingController" {
                event[field.stored].holding(event[field.served].json).immutable(
                    update.old[field.served])
            }
        }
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
