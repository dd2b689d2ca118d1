import Documents
public import Objects
import Views

extension ResourceKind {
    public static let resourceQuota: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ResourceQuota", plural: "resourcequotas",
        shortNames: ["quota"], subresources: [.status]
    ) { rules in
        rules.returnsDeletedObject = true
        rules.defaults = { $0.updatePresent("spec") { Defaults.roundResources(&$0, "hard") } }
        rules.validate = { validate($0["spec"]) }
        rules.validateUpdate = { quota, update in
            let scopes: Field = quota["spec"]["scopes"]
            if Set(scopes.json.elements) != Set(update.old.items(at: "spec", "scopes")) {
                scopes.invalid("field is immutable")
            }
        }
        rules.validateStatus = { quota, _ in
            for key in ["hard", "used"] {
                quota["status"][key].checkResourceList(ResourceName.quota)
            }
        }
        rules.table = TablePrinter([
            Column<JSON>.name,
            .text("Request", "Used and allowed requests and counts.") {
                usage($0, ofLimits: false)
            },
            .text("Limit", "Used and allowed limits.") { usage($0, ofLimits: true) }, .age,
        ])
    }
}

private let podResources: [String] = [
    "pods", "cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory",
]
private let resourcesByScope: [String: [String]] = [
    "Terminating": podResources, "NotTerminating": podResources, "NotBestEffort": podResources,
    "PriorityClass": podResources, "CrossNamespacePodAffinity": podResources,
    "BestEffort": ["pods"],
    "VolumeAttributesClass": ["persistentvolumeclaims", "requests.storage"],
]

private func validate(_ spec: Field) {
    spec["hard"].checkResourceList(ResourceName.quota)
    let resources: [String] = spec["hard"].keys.filter(ResourceName.isStandardQuota)
    let expressions: Field = spec["scopeSelector"]["matchExpressions"]
    validateScopes(spec["scopes"].texts, resources, list: spec["scopes"], name: spec["scopes"])
    validateScopes(
        expressions.items.map { $0["scopeName"].text }, resources, list: expressions,
        name: expressions["scopeName"])
    for expression in expressions.json.elements.map({ expressions.holding($0) }) {
        let scope: String = expression["scopeName"].text
        let relation: Field = expression["operator"]
        if resourcesByScope[scope] != nil, !scope.hasSuffix("Class"), relation.text != "Exists" {
            relation.invalid("must be Exists for scope \(scope)")
        }
        switch relation.text {
        case "In", "NotIn": expression["values"].require()
        case "Exists", "DoesNotExist":
            expression["values"].present?.invalid("this operator takes no values")
        default: relation.invalid("not a valid selector operator")
        }
    }
}

private func validateScopes(_ scopes: [String], _ resources: [String], list: Field, name: Field) {
    for scope in Set(scopes).sorted() {
        guard let allowed: [String] = resourcesByScope[scope] else {
            name.holding(text: scope).invalid("unknown scope")
            continue
        }
        if let other: String = resources.first(where: { !allowed.contains($0) }) {
            list.invalid("scope \(scope) does not apply to \(other)")
        }
        if scopes.contains("Not\(scope)") {
            list.invalid("\(scope) and Not\(scope) exclude each other")
        }
    }
}

private func usage(_ quota: JSON, ofLimits: Bool) -> String {
    let status: CoreV1.ResourceQuotaStatus = CoreV1.ResourceQuota(quota).status
    let names: [String] = status.hard.keys.filter { $0.hasPrefix("limits.") == ofLimits }
    return names.sorted().map { name in
        let used = Quantity(status.used[name]) ?? .zero
        return "\(name): \(used)/\(Quantity(status.hard[name]) ?? .zero)"
    }.joined(separator: ", ")
}
