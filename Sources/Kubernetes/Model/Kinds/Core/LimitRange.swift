import Documents
public import Objects

extension ResourceKind {
    public static let limitRange: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "LimitRange", plural: "limitranges", shortNames: ["limits"]
    ) { rules in
        rules.createsOnUpdate = true
        rules.defaults = { $0.update("spec") { $0.updateEach("limits", applyDefaults) } }
        rules.validate = { range in
            var types = SeenValues()
            for limit in range["spec"]["limits"].items {
                limit["type"].unique(in: &types)
                validate(limit)
            }
        }
    }
}

private func applyDefaults(_ limit: inout JSON) {
    Defaults.roundResources(
        &limit, "min", "max", "default", "defaultRequest", "maxLimitRequestRatio")
    guard limit["type"] == "Container" else { return }
    limit.fill("default", from: limit["max"])
    limit.fill("defaultRequest", from: limit["default"])
    limit.fill("defaultRequest", from: limit["min"])
}

private func validate(_ limit: Field) {
    let type: String = limit["type"].text
    let isCompute: Bool = type == "Pod" || type == "Container"
    if type == "PersistentVolumeClaim" {
        if !limit["min"]["storage"].exists, !limit["max"]["storage"].exists {
            limit["limits"].required("needs a minimum or maximum of storage")
        }
    } else if !isCompute {
        limit["type"].check {
            $0.contains("/")
                ? NameRules.qualifiedName($0) : ["must be Pod, Container or PersistentVolumeClaim"]
        }
    }
    for field in limit.members(["default", "defaultRequest"]) where type == "Pod" {
        field.forbidden("not allowed for type Pod")
    }
    var names: Set<String> = []
    for (name, entry) in limit.keys.flatMap({ limit[$0].entries }) {
        names.insert(name)
        if isCompute || name != "storage" {
            entry.holding(text: name).check(isCompute ? ResourceName.container : ResourceName.quota)
        }
    }
    for name in names.sorted() { validateBounds(limit, name) }
}

private func validateBounds(_ limit: Field, _ name: String) {
    func amount(_ list: String) -> Quantity? { limit[list][name].quantity }
    let order: [(low: String, high: String, reported: String)] = [
        ("min", "max", "min"), ("min", "defaultRequest", "defaultRequest"),
        ("defaultRequest", "max", "defaultRequest"),
        ("defaultRequest", "default", "defaultRequest"), ("min", "default", "default"),
        ("default", "max", "default"),
    ]
    for pair in order {
        guard let low: Quantity = amount(pair.low), let high: Quantity = amount(pair.high),
            low > high
        else { continue }
        limit[pair.reported][key: name].invalid(
            "\(pair.low) \(low) is greater than \(pair.high) \(high)")
    }
    if !ResourceName.allowsOvercommit(name), let value: Quantity = amount("default"),
        let request: Quantity = amount("defaultRequest"), value != request
    {
        limit["defaultRequest"][key: name].invalid("must equal the default limit")
    }
    let field: Field = limit["maxLimitRequestRatio"][key: name]
    guard let ratio: Quantity = field.quantity else { return }
    if ratio < Quantity(1) { field.invalid("must be at least 1") }
    if let low: Quantity = amount("min"), let high: Quantity = amount("max"),
        Double(ratio.nanos) / 1e9 > Double(high.nanos) / Double(low.nanos)
    {
        field.invalid("must not exceed max divided by min")
    }
}
