import CEL
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let validatingAdmissionPolicy: ResourceKind = admissionRegistration(
        "ValidatingAdmissionPolicy", plural: "validatingadmissionpolicies", subresources: [.status]
    ) { rules in
        rules.defaults = applyDefaults
        rules.validate = { checkValidations($0["spec"]) }
        rules.validateStatus = { policy, _ in
            policy["status"]["conditions"].checkConditions()
            for warning in policy["status"]["typeChecking"]["expressionWarnings"].items {
                warning.requireAll("fieldRef", "warning")
            }
        }
        rules.table = policyTable(counting: "Validations")
    }

    public static let mutatingAdmissionPolicy: ResourceKind = admissionRegistration(
        "MutatingAdmissionPolicy", plural: "mutatingadmissionpolicies"
    ) { rules in
        rules.defaults = applyDefaults
        rules.validate = { checkMutations($0["spec"]) }
        rules.table = policyTable(counting: "Mutations")
    }
}

private func applyDefaults(_ policy: inout JSON) {
    policy.update("spec") { spec in
        spec.fill(["failurePolicy": "Fail"])
        spec.updatePresent("matchConstraints", Defaults.requestMatch)
    }
}

/// Checks what both kinds have, and returns the environment with the policy's variables.
private func checkShared(_ spec: Field, isMutating: Bool) -> CELEnvironment {
    spec["failurePolicy"].oneOf(["Fail", "Ignore"])
    if let kind: Field = spec["paramKind"].present {
        kind["kind"].require { NameRules.dns1035Label($0.lowercased()) }
        kind["apiVersion"].require { (text: String) -> [String] in
            let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
            let group: [String] = parts.count == 2 ? NameRules.dnsSubdomain(String(parts[0])) : []
            return group + NameRules.dns1035Label(String(parts.last ?? ""))
        }
    }
    if let match: Field = spec["matchConstraints"].requirePresent() {
        match.checkRequestMatch(allowsDelete: !isMutating)
        match["resourceRules"].require()
    }
    var environment: CELEnvironment = .admission(params: spec["paramKind"].exists ? .dyn : nil)
        .budgeted
    spec["matchConditions"].checkMatchConditions(in: environment)
    if isMutating { environment.allowMutationTypes() }
    for variable in spec["variables"].items {
        variable["name"].require(TextRules.identifier)
        let type: CELType = variable["expression"].checkExpression(in: environment)
        environment.variables["variables." + variable["name"].text] = type
    }
    return environment
}

private func checkValidations(_ spec: Field) {
    let environment: CELEnvironment = checkShared(spec, isMutating: false)
    var messages: CELEnvironment = environment
    messages.variables = environment.variables.filter { !$0.key.hasPrefix("authorizer") }
    let (validations, annotations): (Field, Field) = (spec["validations"], spec["auditAnnotations"])
    for list in [validations, annotations] where validations.isEmpty && annotations.isEmpty {
        list.required("a policy needs validations or auditAnnotations")
    }
    for validation in validations.items {
        validation["expression"].checkExpression(in: environment, results: [.bool])
        validation["messageExpression"].present?.checkExpression(in: messages, results: [.string])
        validation["reason"].oneOf([
            "Forbidden", "Invalid", "RequestEntityTooLarge", "Unauthorized",
        ])
        validation["message"].optional { (text: String) -> [String] in
            let lines: [Substring] = text.split(whereSeparator: { $0.isNewline })
            let filled: Int = lines.count { line in line.contains { !$0.isWhitespace } }
            return filled == 1 ? [] : ["must be one line of text"]
        }
    }
    if annotations.count > 20 { annotations.invalid("must not have more than 20 items") }
    var keys = SeenValues()
    for annotation in annotations.items {
        annotation["key"].check { NameRules.qualifiedName("policy/" + $0) }
        annotation["key"].unique(in: &keys)
        annotation["valueExpression"].atMost(bytes: 5120)
        annotation["valueExpression"].checkExpression(in: environment, results: [.string, .null])
    }
}

private func checkMutations(_ spec: Field) {
    let environment: CELEnvironment = checkShared(spec, isMutating: true)
    spec["reinvocationPolicy"].requireOneOf(["IfNeeded", "Never"])
    spec["mutations"].require()
    let forms: [(type: String, field: String, result: CELType)] = [
        ("ApplyConfiguration", "applyConfiguration", .object(CELObjectType("Object", fields: [:]))),
        ("JSONPatch", "jsonPatch", .list(.object(.jsonPatch))),
    ]
    let types: [String] = forms.map { $0.type }
    for mutation in spec["mutations"].items {
        let type: Field = mutation["patchType"]
        type.requireOneOf(types)
        for form in forms where types.contains(type.text) {
            let body: Field = mutation[form.field]
            if form.type == type.text {
                body.requirePresent()?["expression"].checkExpression(
                    in: environment, results: [form.result])
            } else {
                body.present?.invalid("needs patchType \(form.type)")
            }
        }
    }
}

private func policyTable(counting list: String) -> TablePrinter {
    let count: Column<JSON> = .integer(list, "The number of \(list.lowercased()).") {
        Int64($0.items(at: "spec", list.lowercased()).count)
    }
    let parameters: Column<JSON> = .text("ParamKind", "The kind of its parameters.") {
        guard let kind: JSON = $0.path("spec", "paramKind") else { return "<unset>" }
        return kind.text(at: "apiVersion") + "/" + kind.text(at: "kind")
    }
    return TablePrinter([Column<JSON>.name, count, parameters, .age])
}
