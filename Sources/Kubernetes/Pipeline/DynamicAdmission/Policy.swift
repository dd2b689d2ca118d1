import CEL
import Documents
import Kinds
import Objects
import Views

/// The compiled spec of a validating or mutating admission policy.
final class Policy: Sendable {
    typealias Spec = AdmissionRegistrationV1.ValidatingAdmissionPolicySpec

    struct Validation: Sendable {
        let rule: AdmissionRegistrationV1.Validation
        let test: AdmissionExpression
        let message: AdmissionExpression?
    }

    let matcher: RequestMatcher
    let parameterKind: AdmissionRegistrationV1.ParamKind?
    let failsOpen: Bool
    let isReinvocable: Bool
    let conditions: [AdmissionExpression]
    let variables: [String: AdmissionExpression]
    let validations: [Validation]
    let annotations: [(key: String, value: AdmissionExpression)]
    let mutations: [(isPatch: Bool, value: AdmissionExpression)]
    let usedVariables: Set<String>

    init(spec json: JSON) {
        let spec = Spec(json)
        let mutating = AdmissionRegistrationV1.MutatingAdmissionPolicySpec(json)
        var environment: CELEnvironment = .admission(params: .dyn)
        environment.allowMutationTypes()
        var used: Set<String> = []
        func compile(_ source: String) -> AdmissionExpression {
            let expression = AdmissionExpression(source, in: environment)
            used.formUnion(expression.usedVariables)
            return expression
        }
        conditions = spec.matchConditions.map { compile($0.expression) }
        var named: [String: AdmissionExpression] = [:]
        for variable in spec.variables {
            let expression: AdmissionExpression = compile(variable.expression)
            named["variables." + variable.name] = expression
            environment.variables["variables." + variable.name] = expression.resultType
        }
        variables = named
        validations = spec.validations.map { rule in
            Validation(
                rule: rule, test: compile(rule.expression),
                message: rule.messageExpression.isEmpty ? nil : compile(rule.messageExpression))
        }
        annotations = spec.auditAnnotations.map {
            (key: $0.key, value: compile($0.valueExpression))
        }
        mutations = mutating.mutations.map { mutation in
            let isPatch: Bool = mutation.patchType == "JSONPatch"
            let source: String =
                isPatch ? mutation.jsonPatch.expression : mutation.applyConfiguration.expression
            return (isPatch: isPatch, value: compile(source))
        }
        usedVariables = used
        matcher = RequestMatcher(spec.matchConstraints.json)
        parameterKind = spec.paramKind.ifPresent
        failsOpen = spec.failurePolicy == "Ignore"
        isReinvocable = mutating.reinvocationPolicy == "IfNeeded"
    }
}

final class PolicyBinding: Sendable {
    /// The spec of a mutating policy has a subset of these fields.
    typealias Spec = AdmissionRegistrationV1.ValidatingAdmissionPolicyBindingSpec

    let name: String
    let spec: Spec
    let policy: Policy
    let matcher: RequestMatcher

    init(_ object: Object, _ policy: Policy) {
        name = object.name
        spec = Spec(object.spec)
        matcher = RequestMatcher(spec.matchResources.json)
        self.policy = policy
    }

    var title: String { "'\(spec.policyName)' with binding '\(name)'" }
}
