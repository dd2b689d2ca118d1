import CEL
public import Documents
public import Objects

extension SchemaNode {
    /// The errors of a value. With `old`, parts that did not change are not held to the schema
    /// (ratcheting), and transition rules apply.
    public func validate(_ json: JSON, old: JSON?) -> [FieldError] {
        var budget: UInt64 = RuleValidator.costMax
        return validate(json, old: old, budget: &budget)
    }

    func validate(_ json: JSON, old: JSON?, budget: inout UInt64) -> [FieldError] {
        var values = ValueValidator()
        values.visit(json, old: old, self)
        if values.steps > ValueValidator.stepsMax {
            let notice: String =
                "checking the object against its schema takes more than "
                + "\(ValueValidator.stepsMax) steps"
            return [.forbidden("<nil>", notice)]
        }
        guard containsRules else { return values.errors }
        // Rules rely on the declared types and sizes.
        let blocking: [FieldError.Reason] = [
            .notSupported, .required, .tooLong, .tooMany, .typeInvalid,
        ]
        if values.errors.contains(where: { blocking.contains($0.reason) }) {
            let notice: String =
                "some validation rules were not checked because the object was invalid; "
                + "correct the existing errors to complete validation"
            return values.errors + [.invalid("<nil>", JSON.null, notice)]
        }
        var rules = RuleValidator(budget: budget)
        rules.visit(json, old: old, isUnchanged: false, self)
        budget = rules.budget
        return values.errors + rules.errors
    }
}

/// Checks the OpenAPI keywords of a schema.
private struct ValueValidator {
    /// `allOf` and its relatives visit a value once for each alternative.
    static let stepsMax: Int = 5_000_000
    /// An error takes about as long as this many visits.
    private static let errorSteps: Int = 20
    private static let listedBytesMax: Int = 4096

    var path: ValuePath = ValuePath()
    var errors: [FieldError] = []
    var steps: Int = 0

    mutating func visit(_ json: JSON, old: JSON?, _ node: SchemaNode) {
        steps += 1
        guard steps <= Self.stepsMax, errors.count < ValidatedField.errorsMax, json != old else {
            return
        }
        if json.isNull, node.isNullable { return }
        checkType(json, node)
        switch json {
        case .object(let object):
            if node.isResource, !path.isRoot { checkEmbedded(json) }
            steps += object.count
            for member in object {
                guard let child: SchemaNode = node.member(member.key) else { continue }
                path.push(.field(member.key))
                visit(member.value, old: old?[member.key], child)
                path.pop()
            }
        case .array(let items):
            guard let element: SchemaNode = node.element else { break }
            let earlier: [JSON?]? = node.predecessors(of: items, in: old)
            for index in items.indices {
                path.push(.index(index))
                visit(items[index], old: earlier?[index], element)
                path.pop()
            }
            if node.listKeys != nil, duplicates(old?.elements ?? [], node).isEmpty {
                errors += duplicates(items, node)
            }
        default: break
        }
        if let constraints: Constraints = node.constraints { check(json, constraints) }
    }

    private mutating func fail(_ value: JSON, _ text: String, as reason: FieldError.Reason? = nil) {
        var error: FieldError = .invalid(path.field, value, "\(path.text) in body \(text)")
        error.reason = reason ?? .invalid
        errors.append(error)
    }

    private mutating func checkType(_ json: JSON, _ node: SchemaNode) {
        let found: SchemaNode.ValueType?
        switch json {
        case .null: found = nil
        case .bool: found = .boolean
        case .integer, .unsigned, .double: found = json.intValue == nil ? .number : .integer
        case .string: found = .string
        case .array: found = .array
        case .object: found = .object
        }
        if node.isIntOrString {
            if found == .integer || found == .string { return }
        } else if node.type == nil || node.type == found {
            return
        }
        if node.type == .number, found == .integer { return }
        let name: JSON = .string(found?.rawValue ?? "null")
        let wanted: String = node.type?.rawValue ?? "integer,string"
        fail(name, "must be of type \(wanted): \(name)", as: .typeInvalid)
    }

    private mutating func checkEmbedded(_ json: JSON) {
        for var error in ValidatedField.errors(in: json, { $0.checkEmbeddedResource() }) {
            error.field = "\(path.text).\(error.field)"
            errors.append(error)
        }
    }

    private func duplicates(_ items: [JSON], _ node: SchemaNode) -> [FieldError] {
        guard items.count > 1 else { return [] }
        var counts: [JSON: Int] = [:]
        var found: [FieldError] = []
        for index in items.indices where found.count < ValidatedField.errorsMax {
            let identity: JSON = node.identity(of: items[index])
            counts[identity, default: 0] += 1
            if counts[identity] == 2 {
                found.append(.duplicate(path.appending(.index(index)).field, identity))
            }
        }
        return found
    }

    private mutating func check(_ json: JSON, _ limits: Constraints) {
        switch json {
        case .string(let text): checkString(text, limits)
        case .integer, .unsigned, .double: checkNumber(json, limits)
        case .array(let items): checkCount(items.count, limits.items, of: "items")
        case .object(let object):
            checkCount(object.count, limits.members, of: "properties")
            steps += limits.required.count
            for name in limits.required
            where errors.count < ValidatedField.errorsMax && !object.contains(name) {
                errors.append(.required(path.appending(.field(name)).field))
            }
            if limits.forbidsOtherMembers, let name: String = object.keys.first {
                fail(.string(name), "has a forbidden property")
            }
        case .null, .bool: break
        }
        if !limits.allows(json) {
            let text: String = "\(json): supported values: \(listed(limits.allowed))"
            errors.append(FieldError(.notSupported, path.field, "Unsupported value: " + text))
        }
        if !json.isNull { checkCombinations(json, limits) }
    }

    private mutating func listed(_ values: [JSON]) -> String {
        var text: String = ""
        for value in values {
            guard text.utf8.count < Self.listedBytesMax else { return text + ", ..." }
            steps += 1
            if !text.isEmpty { text += ", " }
            let name: String = InputLimits.shortened(value.stringValue ?? value.description)
            text += JSON.string(name).description
        }
        return text
    }

    private mutating func checkString(_ text: String, _ limits: Constraints) {
        steps += text.utf8.count / 64
        let value: JSON = .string(text)
        let length: Int = text.utf8Span.isKnownASCII ? text.utf8.count : text.unicodeScalars.count
        if let most: Int64 = limits.length.max, length > most {
            errors.append(.tooLong(path.field, bytesMax: Int(most)))
        } else if let least: Int64 = limits.length.min, length < least {
            fail(value, "should be at least \(least) chars long")
        } else if let pattern: Pattern = limits.pattern, !pattern.matches(text) {
            fail(value, "should match '\(InputLimits.shortened(pattern.text))'")
        }
        if limits.format?.accepts(text) == false {
            fail(value, "must be of type \(limits.formatName): \(value)", as: .typeInvalid)
        }
    }

    private mutating func checkNumber(_ json: JSON, _ limits: Constraints) {
        if limits.formatName == "int32", let whole = json.intValue, Int32(exactly: whole) == nil {
            fail(json, "must be of type integer with format int32")
        }
        if let bound = limits.minimum, !Self.ascends(bound.value, json, bound.isExclusive) {
            let relation: String = bound.isExclusive ? "than" : "than or equal to"
            fail(json, "should be greater \(relation) \(bound.value)")
        }
        if let bound = limits.maximum, !Self.ascends(json, bound.value, bound.isExclusive) {
            let relation: String = bound.isExclusive ? "than" : "than or equal to"
            fail(json, "should be less \(relation) \(bound.value)")
        }
        guard let factor: JSON = limits.multipleOf else { return }
        let ratio: Double = (json.doubleValue ?? 0) / (factor.doubleValue ?? 1)
        var isMultiple: Bool = abs(ratio - ratio.rounded()) <= 4 * ratio.ulp
        if let whole: Int64 = json.intValue, let step: Int64 = factor.intValue {
            isMultiple = whole.isMultiple(of: step)
        }
        if !isMultiple { fail(json, "should be a multiple of \(factor)") }
    }

    private static func ascends(_ low: JSON, _ high: JSON, _ isStrict: Bool) -> Bool {
        if let low: Int64 = low.intValue, let high: Int64 = high.intValue {
            return isStrict ? low < high : low <= high
        }
        guard let low: Double = low.doubleValue, let high: Double = high.doubleValue else {
            return true
        }
        return isStrict ? low < high : low <= high
    }

    private mutating func checkCount(
        _ count: Int, _ range: (min: Int64?, max: Int64?), of noun: String
    ) {
        if let least: Int64 = range.min, count < least {
            fail(.integer(Int64(count)), "should have at least \(least) \(noun)")
        }
        if let most: Int64 = range.max, count > most {
            let text: String = "\(count): must have at most \(most) item\(most == 1 ? "" : "s")"
            errors.append(FieldError(.tooMany, path.field, "Too many: " + text))
        }
    }

    private mutating func trial(_ json: JSON, _ node: SchemaNode) -> [FieldError] {
        var nested = ValueValidator(path: path, steps: steps)
        nested.visit(json, old: nil, node)
        steps = nested.steps + Self.errorSteps * nested.errors.count
        return nested.errors
    }

    private mutating func failCombination(_ text: String, causes: [FieldError] = []) {
        errors.append(.invalid("<nil>", "", "\"\(path.text)\" must \(text)"))
        errors += causes
    }

    private mutating func checkCombinations(_ json: JSON, _ limits: Constraints) {
        // Trying an alternative twice would double the work at each level of nesting.
        if let first: SchemaNode = limits.anyOf.first {
            let faults: [FieldError] = trial(json, first)
            let others: ArraySlice<SchemaNode> = limits.anyOf.dropFirst()
            if !faults.isEmpty, !others.contains(where: { trial(json, $0).isEmpty }) {
                failCombination("validate at least one schema (anyOf)", causes: faults)
            }
        }
        if let first: SchemaNode = limits.oneOf.first {
            let faults: [FieldError] = trial(json, first)
            var valid: Int = faults.isEmpty ? 1 : 0
            for other in limits.oneOf.dropFirst() where trial(json, other).isEmpty { valid += 1 }
            let text: String = "validate one and only one schema (oneOf). Found"
            if valid == 0 { failCombination("\(text) none valid", causes: faults) }
            if valid > 1 { failCombination("\(text) \(valid) valid alternatives") }
        }
        var causes: [FieldError] = []
        for part in limits.allOf where causes.count < ValidatedField.errorsMax {
            causes += trial(json, part)
        }
        if !causes.isEmpty { failCombination("validate all the schemas (allOf)", causes: causes) }
        if let excluded: SchemaNode = limits.not, trial(json, excluded).isEmpty {
            failCombination("not validate the schema (not)")
        }
    }
}
