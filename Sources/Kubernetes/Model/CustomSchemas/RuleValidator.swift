import Basics
import CEL
import Documents
import Objects

/// Evaluates the CEL rules of a schema within one cost budget.
struct RuleValidator {
    static let costMax: UInt64 = 10_000_000
    private static let messageBytesMax: Int = 5120

    var budget: UInt64
    var path: ValuePath = ValuePath()
    var errors: [FieldError] = []
    var isStopped: Bool = false

    /// `isUnchanged` tells that an enclosing value equals its earlier state.
    mutating func visit(_ json: JSON, old: JSON?, isUnchanged: Bool, _ node: SchemaNode) {
        guard node.containsRules, !json.isNull, !isStopped, errors.count < ValidatedField.errorsMax
        else { return }
        let isSame: Bool = isUnchanged || json == old
        for rule in node.rules where !isStopped {
            check(rule, json, old: old?.isNull == true ? nil : old, isUnchanged: isSame, node)
        }
        if case .object(let object) = json {
            for member in object {
                guard let child = node.member(member.key), child.containsRules else { continue }
                path.push(child === node.element ? .key(member.key) : .field(member.key))
                visit(member.value, old: old?[member.key], isUnchanged: isSame, child)
                path.pop()
            }
        } else if case .array(let items) = json, let element = node.element, element.containsRules {
            let earlier: [JSON?]? = node.predecessors(of: items, in: old)
            for index in items.indices {
                path.push(.index(index))
                visit(items[index], old: earlier?[index], isUnchanged: isSame, element)
                path.pop()
            }
        }
    }

    private mutating func check(
        _ rule: ValidationRule, _ json: JSON, old: JSON?, isUnchanged: Bool, _ node: SchemaNode
    ) {
        let program: CELProgram
        switch rule.program(for: node) {
        case .success(let compiled): program = compiled
        case .failure(let problem): return fail(node, "rule compile error: \(problem.message)")
        }
        let isTransition: Bool = program.usedVariables.contains("oldSelf")
        if isTransition ? old == nil && !rule.hasOptionalOldSelf : isUnchanged { return }
        let value = CELValue(json, schema: node)
        var earlier: CELValue? = old.map { CELValue($0, schema: node) }
        if rule.hasOptionalOldSelf { earlier = .optional(earlier) }
        let isNearlySpent: Bool = budget < CELProgram.costMax
        do {
            if try evaluate(program, value, earlier).boolValue == true { return }
        } catch {
            isStopped = error == .costLimit
            let name: String = rule.text("message") ?? rule.text("rule") ?? ""
            let rest: String = "no further validation rules will be run"
            guard isStopped else { return fail(node, "\(error) evaluating rule: \(name)") }
            if isNearlySpent {
                return fail(node, "validation failed due to running out of cost budget, \(rest)")
            }
            return fail(
                node, "'\(error)': \(rest) due to call cost exceeds limit for rule: \(name)")
        }
        var message: String = rule.text("message") ?? "failed rule: \(rule.text("rule") ?? "")"
        if case .success(let expression)? = rule.messageProgram(for: node),
            let result: String = (try? evaluate(expression, value, earlier))?.stringValue,
            let text: String = ValidationRule.trimmed(result),
            text.utf8.count <= Self.messageBytesMax, !text.contains(where: { $0.isNewline })
        {
            message = text
        }
        errors.append(violation(of: rule, json, node, message))
    }

    private mutating func evaluate(
        _ program: CELProgram, _ value: CELValue, _ earlier: CELValue?
    ) throws(CELError) -> CELValue {
        var cost: UInt64 = 0
        defer { budget -= min(budget, cost) }
        return try program.evaluate(cost: &cost, limit: min(budget, CELProgram.costMax)) {
            $0 == "self" ? value : earlier
        }
    }

    private mutating func fail(_ node: SchemaNode, _ message: String) {
        errors.append(.invalid(path.field, node.type?.rawValue ?? "", message))
    }

    private func violation(
        of rule: ValidationRule, _ json: JSON, _ node: SchemaNode, _ message: String
    ) -> FieldError {
        var place: ValuePath = path
        var parent: SchemaNode? = node
        for name in rule.text("fieldPath").flatMap({ JSONPath($0)?.fields }) ?? [] {
            place.push(parent?.properties[name] == nil ? .key(name) : .field(name))
            parent = parent?.member(name)
        }
        let isScalar: Bool = node.type != .object && node.type != .array
        switch FieldError.Reason(rawValue: rule.text("reason") ?? "") {
        case .forbidden: return .forbidden(place.field, message)
        case .required: return .required(place.field, message)
        case .duplicate where isScalar: return .duplicate(place.field, json)
        case .duplicate: return FieldError(.duplicate, place.field, "Duplicate value")
        default:
            if isScalar { return .invalid(place.field, json, message) }
            return FieldError(.invalid, place.field, "Invalid value: " + message)
        }
    }
}
