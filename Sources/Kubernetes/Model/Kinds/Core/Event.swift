import Documents
public import Objects

extension ResourceKind {
    public static let event: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Event", plural: "events", shortNames: ["ev"]
    ) { rules in
        rules.requiresQualifiedFinalizers = false
        rules.createsOnUpdate = true
        rules.name = NameRules.pathSegment
        rules.ignoresPropagation = true
        rules.validate = validate
        rules.selectableFields = [
            "involvedObject.kind", "involvedObject.namespace", "involvedObject.name",
            "involvedObject.uid", "involvedObject.apiVersion", "involvedObject.resourceVersion",
            "involvedObject.fieldPath", "reason", "reportingComponent", "type",
            SelectableField("source", paths: ["source.component", "reportingComponent"]),
        ]
        rules.table = .event
    }
}

private func validate(_ event: Field) {
    let involved: Field = event["involvedObject"]["namespace"]
    let namespace: String = event["metadata"]["namespace"].text
    let hasTime: Bool = event["eventTime"].exists
    let matches: Bool =
        involved.isEmpty
        ? ["default", "kube-system"].contains(namespace) : hasTime || involved.text == namespace
    if !matches { involved.orEmpty.invalid("does not match event.namespace") }
    guard hasTime else { return }
    event.requireAll("reportingComponent", "reportingInstance", "action", "reason")
    event["reportingComponent"].check(NameRules.qualifiedName)
    for (key, limit) in [
        ("reportingInstance", 128), ("action", 128), ("reason", 128), ("message", 1024),
    ] where event[key].count > limit {
        event[key].holding("").invalid("may have at most \(limit) bytes")
    }
}

extension TablePrinter {
    static let event = TablePrinter(
        [
            TableColumn("Last Seen", "Time since the event was last seen."),
            TableColumn("Type", "Normal or Warning."),
            TableColumn("Reason", "Why the event was made, in one word."),
            TableColumn("Object", "What the event is about."),
            TableColumn("Subobject", "Which part of it.", wide: true),
            TableColumn("Source", "Who made the event.", wide: true),
            TableColumn("Message", "The event in words."),
            TableColumn("First Seen", "Time since it was first seen.", wide: true),
            TableColumn("Count", "How often it was seen.", wide: true),
            TableColumn("Name", "Name of the event.", format: "name", wide: true),
        ]
    ) { object, now in
        let first = HumanDuration.since(
            object["firstTimestamp"]?.stringValue ?? object["eventTime"]?.stringValue, now: now)
        var last =
            object["lastTimestamp"]?.stringValue.map { HumanDuration.since($0, now: now) } ?? first
        var count = max(1, object["count"]?.intValue ?? 1)
        if let series = object["series"], case .object = series {
            last = HumanDuration.since(series["lastObservedTime"]?.stringValue, now: now)
            count = series["count"]?.intValue ?? 0
        }
        let about = object["involvedObject"]
        let kind = about?["kind"]?.stringValue?.lowercased() ?? ""
        let target = about?["name"]?.stringValue ?? ""
        return [
            .string(last), text(object["type"]?.stringValue), text(object["reason"]?.stringValue),
            .string(target.isEmpty ? kind : kind + "/" + target),
            text(about?["fieldPath"]?.stringValue), .string(eventSource(object)),
            .string(oneLine(object["message"]?.stringValue ?? "")), .string(first),
            .integer(Int64(count)), name(object),
        ]
    }

    /// Without white space at either end.
    private static func oneLine(_ text: String) -> String {
        var trimmed = text.drop { $0.isWhitespace }
        while let last = trimmed.last, last.isWhitespace { trimmed.removeLast() }
        return String(trimmed)
    }

    private static func eventSource(_ object: JSON) -> String {
        let source = object["source"]
        var component = source?["component"]?.stringValue ?? ""
        if component.isEmpty { component = object["reportingComponent"]?.stringValue ?? "" }
        var host = source?["host"]?.stringValue ?? ""
        if host.isEmpty { host = object["reportingInstance"]?.stringValue ?? "" }
        return host.isEmpty ? component : component + ", " + host
    }
}
