import Basics
import CEL
import Documents
import Objects

/// Checks the rules and defaults of a structural schema.
struct RuleChecker {
    /// What is known about the values that a node describes.
    private struct Position {
        /// How many one object can hold; nil below a list or map without a declared limit.
        var count: UInt64? = 1
        /// Whether an update can pair them with their earlier states.
        var isCorrelatable: Bool = true
        var isInMetadata: Bool = false
    }

    private static let expressionCostMax: UInt64 = 10_000_000
    private static let schemaCostMax: UInt64 = 100_000_000
    private static let reasons: [FieldError.Reason] = [.duplicate, .forbidden, .invalid, .required]

    private var costs: [(field: ValidatedField, cost: UInt64)] = []
    private var defaultsBudget: UInt64 = RuleValidator.costMax

    mutating func checkRoot(_ schema: ValidatedField, _ node: SchemaNode) {
        visit(schema, node, Position())
        let total: UInt64 = costs.reduce(0) { $0.saturatingAdd($1.cost) }
        guard total > Self.schemaCostMax else { return }
        for entry in costs.sorted(by: { $0.cost > $1.cost }).prefix(4)
        where entry.cost >= Self.schemaCostMax / 100 {
            entry.field.forbidden("contributes to the excessive cost of the whole schema")
        }
        schema.forbidden(Self.excess("cost of all rules", total, Self.schemaCostMax))
    }

    private static func excess(_ subject: String, _ cost: UInt64, _ limit: UInt64) -> String {
        "estimated \(subject) exceeds budget: \(cost) is more than \(limit); simplify the rule, or "
            + "declare maxItems, maxProperties and maxLength for the values that it reads"
    }

    private mutating func visit(_ schema: ValidatedField, _ node: SchemaNode, _ place: Position) {
        let before: Int = schema.errorCount
        for (field, rule) in zip(schema["x-kubernetes-validations"].items, node.rules) {
            checkTexts(field, rule, node)
            if rule.text("rule") != nil { checkExpressions(field, rule, node, place) }
        }
        for name in schema["properties"].keys {
            guard let child: SchemaNode = node.properties[name] else { continue }
            var inner: Position = place
            if node.isResource, name == "metadata" { inner.isInMetadata = true }
            visit(schema["properties"][key: name], child, inner)
        }
        if let element: SchemaNode = node.element {
            var inner: Position = place
            inner.count = node.declaredCountMax.flatMap { place.count?.saturatingMultiply($0) }
            if node.type == .array, node.listKeys?.isEmpty != false { inner.isCorrelatable = false }
            visit(schema.element, element, inner)
        }
        if node.defaultValue != nil, schema.errorCount == before {
            checkDefault(schema["default"], node, place)
        }
    }

    private mutating func checkDefault(
        _ field: ValidatedField, _ node: SchemaNode, _ place: Position
    ) {
        var pruned: JSON = field.json
        if !place.isInMetadata, (try? node.prune(&pruned, isPartial: false))?.isEmpty != true {
            field.invalid("must not have unknown fields")
        }
        for error in node.validate(field.json, old: nil, budget: &defaultsBudget) {
            let suffix: String = error.field == "<nil>" ? "" : "." + error.field
            field.fail { FieldError(error.reason, $0 + suffix, error.message) }
        }
    }

    private func checkTexts(_ field: ValidatedField, _ rule: ValidationRule, _ node: SchemaNode) {
        func hasLines(_ key: String) -> Bool { rule.text(key)?.contains { $0.isNewline } ?? false }
        if rule.text("rule") == nil { field["rule"].required("rule is not specified") }
        if field["message"].exists, rule.text("message") == nil || hasLines("message") {
            field["message"].invalid("must be one line of text")
        } else if hasLines("rule"), !field["message"].exists {
            field["message"].required("a rule with line breaks needs a message")
        }
        let reasons: [String] = Self.reasons.map { $0.rawValue }
        if field["reason"].exists, !reasons.contains(field["reason"].text) {
            field["reason"].fail { .notSupported($0, field["reason"].text, reasons) }
        }
        let path: ValidatedField = field["fieldPath"]
        if path.exists, JSONPath(path.text)?.fields.flatMap({ node.node(at: $0) }) == nil {
            path.invalid("must be a valid path")
        }
    }

    private mutating func checkExpressions(
        _ field: ValidatedField, _ rule: ValidationRule, _ node: SchemaNode, _ place: Position
    ) {
        let count: UInt64 = place.count ?? SchemaNode.requestBytes / (node.bytesMin + 1)
        charge(field["rule"], rule.program(for: node), node, count: count)
        guard case .success(let program) = rule.program(for: node) else { return }
        if let message: ValidationRule.Compiled = rule.messageProgram(for: node) {
            charge(field["messageExpression"], message, node, count: 1)
        }
        let isTransition: Bool = program.usedVariables.contains("oldSelf")
        if isTransition, !place.isCorrelatable {
            field["rule"].invalid("oldSelf cannot be used inside a list whose type is not map")
        }
        if !isTransition, field["optionalOldSelf"].exists {
            field["optionalOldSelf"].invalid("may not be set if oldSelf is not used in rule")
        }
    }

    private mutating func charge(
        _ field: ValidatedField, _ compiled: ValidationRule.Compiled, _ node: SchemaNode,
        count: UInt64
    ) {
        switch compiled {
        case .failure(let problem): field.invalid(problem.message)
        case .success(let program):
            let cost: UInt64 = program.estimatedCost(schemas: ["self": node, "oldSelf": node])
                .saturatingMultiply(count)
            costs.append((field, cost))
            if cost > Self.expressionCostMax {
                field.forbidden(Self.excess("rule cost", cost, Self.expressionCostMax))
            }
        }
    }
}
