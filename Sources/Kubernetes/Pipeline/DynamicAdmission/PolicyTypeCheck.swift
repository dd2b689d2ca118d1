import CEL
public import Documents
import Kinds
public import Objects
import Views

/// Compiles a ValidatingAdmissionPolicy against the schemas of the kinds that it names.
public enum PolicyTypeCheck {
    private static let kindsMax: Int = 10

    /// The policy with `status.typeChecking` for its current generation.
    public static func checked(_ object: Object) -> JSON {
        var policy = AdmissionRegistrationV1.ValidatingAdmissionPolicy(object)
        if policy.status.observedGeneration >= object.generation { return object.json }
        let spec: Policy.Spec = policy.spec
        let parameters: ResourceKind? = Kinds.find(
            apiVersion: spec.paramKind.apiVersion, kind: spec.paramKind.kind)
        let kinds: [ResourceKind] = Kinds.served.filter { kind in
            spec.matchConstraints.resourceRules.contains { rule in
                rule.apiGroups.contains(kind.group) && rule.apiVersions.contains(kind.version)
                    && rule.resources.contains(kind.plural)
            }
        }
        var fields: [(path: String, source: String, problems: [String])] = []
        for (index, rule) in spec.validations.enumerated() {
            fields.append(("spec.validations[\(index)].expression", rule.expression, []))
            fields.append(
                ("spec.validations[\(index)].messageExpression", rule.messageExpression, []))
        }
        for kind in kinds.prefix(kindsMax) {
            var environment: CELEnvironment = .admission(
                object: celType(kind: kind), params: celType(kind: parameters))
            for variable in spec.variables {
                let type: CELType = AdmissionExpression(variable.expression, in: environment)
                    .resultType
                environment.variables["variables." + variable.name] = type
            }
            for index in fields.indices where !fields[index].source.isEmpty {
                do {
                    _ = try environment.compile(fields[index].source)
                } catch {
                    let text: Substring = error.description.prefix(4096)
                    fields[index].problems.append(
                        "\(kind.group)/\(kind.version), Kind=\(kind.kind): \(text)\n")
                }
            }
        }
        var result = AdmissionRegistrationV1.TypeChecking()
        for field in fields.filter({ !$0.problems.isEmpty }).prefix(20) {
            var warning = AdmissionRegistrationV1.ExpressionWarning()
            warning.fieldRef = field.path
            warning.warning = field.problems.joined(separator: "\n")
            result.expressionWarnings.append(warning)
        }
        policy.status.observedGeneration = object.generation
        policy.status.typeChecking = result
        return policy.json
    }

    private static func celType(kind: ResourceKind?) -> CELType {
        guard let kind else { return .dyn }
        guard let schema = kind.custom?.schema as? any CELSchema else {
            return celType(message: Schema.message(kind.message))
        }
        let type = CELObjectType(kind.kind) { (name: String) -> CELType? in
            name == "metadata"
                ? celType(message: Schema.objectMeta) : schema.celProperty(name)?.celType
        }
        return .object(type)
    }

    private static func celType(message: SchemaMessage?) -> CELType {
        guard let message, !message.isUnion, !message.isStringList else { return .dyn }
        let type = CELObjectType(message.name) { (name: String) -> CELType? in
            if message.isKind, name == "kind" || name == "apiVersion" { return .string }
            guard let field: SchemaField = message.property(name) else { return nil }
            switch field.cardinality {
            case .single: return celType(element: field)
            case .repeated: return .list(celType(element: field))
            case .map: return .map(.string, celType(element: field))
            }
        }
        return .object(type)
    }

    private static func celType(element field: SchemaField) -> CELType {
        switch field.type {
        case .string: .string
        case .int32, .int64: .int
        case .bool: .bool
        case .double: .double
        default: celType(message: field.message)
        }
    }
}
