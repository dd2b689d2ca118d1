import Documents
public import Objects
import Views

extension ResourceKind {
    public static let validatingAdmissionPolicyBinding: ResourceKind = admissionRegistration(
        "ValidatingAdmissionPolicyBinding", plural: "validatingadmissionpolicybindings"
    ) { configureBinding(&$0, isMutating: false) }

    public static let mutatingAdmissionPolicyBinding: ResourceKind = admissionRegistration(
        "MutatingAdmissionPolicyBinding", plural: "mutatingadmissionpolicybindings"
    ) { configureBinding(&$0, isMutating: true) }
}

private func configureBinding(_ rules: inout KindRules, isMutating: Bool) {
    rules.defaults = { $0["spec"]?.updatePresent("matchResources", Defaults.requestMatch) }
    rules.validate = { validate($0["spec"], isMutating: isMutating) }
    rules.table = TablePrinter(columns)
}

private func validate(_ spec: Field, isMutating: Bool) {
    spec["policyName"].require(NameRules.dnsSubdomain)
    spec["matchResources"].checkRequestMatch(allowsDelete: !isMutating)
    if let reference: Field = spec["paramRef"].present {
        reference["name"].optional(NameRules.pathSegment)
        reference["selector"].checkSelector()
        let choices: [Field] = reference.members(["name", "selector"])
        if choices.isEmpty { reference.required("needs a name or a selector") }
        for choice in choices where choices.count > 1 {
            choice.forbidden("only one of name and selector may be set")
        }
        reference["parameterNotFoundAction"].requireOneOf(["Allow", "Deny"])
    }
    if isMutating { return }
    let actions: Field = spec["validationActions"]
    actions.require()
    var seen = SeenValues()
    for action in actions.items {
        action.oneOf(["Audit", "Deny", "Warn"])
        action.unique(in: &seen)
    }
    if seen.contains("Deny"), seen.contains("Warn") {
        actions.invalid("must not have both Deny and Warn")
    }
}

private let columns: [Column<JSON>] = [
    .name, .value("PolicyName", "The policy that it binds.", at: "spec", "policyName"),
    .text("ParamRef", "The parameters that it passes.", describeParameters), .age,
]

private func describeParameters(_ binding: JSON) -> String {
    guard let reference: JSON = binding.path("spec", "paramRef") else { return "<unset>" }
    if let selector: JSON = reference["selector"] {
        return (try? LabelSelector(object: selector))?.description ?? ""
    }
    return (reference["namespace"]?.stringValue ?? "*") + "/" + reference.text(at: "name")
}
