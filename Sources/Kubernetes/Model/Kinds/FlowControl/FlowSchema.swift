import Documents
public import Objects
import Views

extension ResourceKind {
    public static let flowSchema: ResourceKind = ResourceKind(
        group: "flowcontrol.apiserver.k8s.io", version: "v1", kind: "FlowSchema",
        plural: "flowschemas", isNamespaced: false, subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.defaults = { $0.update("spec") { $0.fillZeros(["matchingPrecedence": 1000]) } }
        rules.validate = validate
        rules.validateStatus = { schema, _ in schema["status"]["conditions"].checkConditionTypes() }
        rules.validateUpdate = { $0.keepSpec(of: ["exempt", "catch-all"], $1.old) }
        rules.table = TablePrinter(columns)
    }
}

extension ValidatedField {
    func keepSpec(of mandatory: [String], _ old: JSON) {
        if mandatory.contains(self["metadata"]["name"].text) { self["spec"].immutable(old["spec"]) }
    }

    func checkConditionTypes() {
        var types = SeenValues()
        for condition in items { condition["type"].requireUnique({ _ in [] }, in: &types) }
    }
}

private func validate(_ schema: Field) {
    let spec: Field = schema["spec"]
    spec["matchingPrecedence"].within((schema["metadata"]["name"].text == "exempt" ? 1 : 2)...10000)
    spec["distinguisherMethod"].present?["type"].orEmpty.oneOf(["ByNamespace", "ByUser"])
    spec["priorityLevelConfiguration"]["name"].require(NameRules.dnsSubdomain)
    for rule in spec["rules"].items {
        rule["subjects"].require()
        rule["subjects"].items.forEach(validateSubject)
        if rule["resourceRules"].isEmpty, rule["nonResourceRules"].isEmpty {
            rule.required("needs resourceRules or nonResourceRules")
        }
        for match in rule["resourceRules"].items {
            match.requireAll("apiGroups", "resources")
            if !match["clusterScope"].isTrue { match["namespaces"].require() }
            for name in match["namespaces"].items where name.text != "*" {
                name.check(NameRules.dnsLabel)
            }
            validateLists(match)
        }
        for match in rule["nonResourceRules"].items {
            match["nonResourceURLs"].require()
            for url in match["nonResourceURLs"].items where url.text != "*" {
                let path: String = url.text.hasSuffix("/*") ? String(url.text.dropLast()) : url.text
                if !path.hasPrefix("/") || [" ", "//", "*"].contains(where: { path.contains($0) }) {
                    url.invalid("must be a path, which may end with /*")
                }
            }
            validateLists(match)
        }
    }
}

private func validateLists(_ match: Field) {
    let verbs: Field = match["verbs"]
    verbs.require()
    for verb in verbs.texts where verb != "*" {
        verbs.holding(text: verb).oneOf(ResourceKind.allVerbs + ["proxy"])
    }
    for list in match.members(match.keys) where list.count > 1 && list.texts.contains("*") {
        list.invalid("'*' must be the only item")
    }
}

private func validateSubject(_ subject: Field) {
    let fields: [String: String] = [
        "User": "user", "Group": "group", "ServiceAccount": "serviceAccount",
    ]
    guard let key: String = fields[subject["kind"].text] else {
        return subject["kind"].unsupported(Array(fields.keys))
    }
    for other in fields.values.sorted() where other != key {
        subject[other].forbid("does not match the subject's kind")
    }
    guard let identity: Field = subject[key].requirePresent() else { return }
    identity["name"].require {
        key == "serviceAccount" && $0 != "*" ? NameRules.dnsSubdomain($0) : []
    }
    if key == "serviceAccount" { identity["namespace"].require(NameRules.dnsLabel) }
}

private let columns: [Column<JSON>] = [
    .name,
    .value(
        "PriorityLevel", "The level of matching requests.", at: "spec",
        "priorityLevelConfiguration", "name"),
    .value("MatchingPrecedence", "Lower values match first.", at: "spec", "matchingPrecedence"),
    .value(
        "DistinguisherMethod", "How flows are told apart.", at: "spec", "distinguisherMethod",
        "type", absent: "<none>"), .age,
    .text("MissingPL", "Whether the priority level is missing.") {
        $0.items(at: "status", "conditions").first { $0["type"] == "Dangling" }?.text(at: "status")
            ?? "?"
    },
]
