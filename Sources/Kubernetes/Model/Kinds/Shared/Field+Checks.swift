import Documents
import Objects

typealias Field = ValidatedField

/// General checks. Unless its name says `require`, a check accepts an absent field.
extension ValidatedField {
    var present: Field? { exists ? self : nil }
    var entries: [(key: String, value: Field)] {
        json.objectValue?.members.map { ($0.key, self[key: $0.key]) } ?? []
    }
    var texts: [String] { json.elements.compactMap(\.stringValue) }
    var quantity: Quantity? { Quantity(json) }

    /// Those of the named fields that are set.
    func members(_ names: [String]) -> [Field] {
        exists ? names.compactMap { self[$0].present } : []
    }

    /// Checks a text that may be absent or empty.
    func optional(_ rule: (String) -> [String]) { if !isEmpty { check(rule) } }

    func requireAll(_ names: String...) { for name in names { self[name].require() } }

    /// The field, or nil after reporting that it is absent.
    @discardableResult func requirePresent() -> Field? {
        if !exists { required() }
        return present
    }

    func forbid(_ detail: @autoclosure () -> String) { if exists { forbidden(detail()) } }

    func unsupported(_ supported: [String]) { fail { .notSupported($0, text, supported) } }

    func oneOf(_ supported: @autoclosure () -> [String]) {
        if exists, !supported().contains(text) { unsupported(supported()) }
    }

    func requireOneOf(_ supported: [String]) {
        if isEmpty { required() } else { oneOf(supported) }
    }

    /// The field with an absent value read as empty text, so that checks apply to it.
    var orEmpty: Field { exists ? self : holding("") }
    var orZero: Field { exists ? self : holding(0) }

    func atLeast(_ minimum: Int64) {
        if let value: Int64 = json.intValue, value < minimum {
            invalid("must be greater than or equal to \(minimum)")
        }
    }

    func notNegative(_ names: String...) { for name in names { self[name].atLeast(0) } }

    func within(_ range: ClosedRange<Int64>) {
        if let value: Int64 = json.intValue, !range.contains(value) {
            invalid("must be between \(range.lowerBound) and \(range.upperBound), inclusive")
        }
    }

    func checkQuantity() {
        if let quantity, quantity < .zero { invalid("must be greater than or equal to 0") }
    }

    func checkPositiveQuantity() {
        if let quantity, quantity <= .zero { invalid("must be greater than zero") }
    }

    func atMost(items limit: Int) {
        if count > limit {
            fail {
                FieldError(.tooMany, $0, "Too many: \(count): must have at most \(limit) items")
            }
        }
    }

    func atMost(bytes limit: Int) { if count > limit { tooLong(limit) } }

    func unique(in seen: inout SeenValues) { if !seen.insert(json) { duplicate() } }

    /// A required name that no earlier item of the list has.
    func requireUnique(_ rule: (String) -> [String], in seen: inout SeenValues) {
        require(rule)
        if !isEmpty { unique(in: &seen) }
    }

    func differs(from old: JSON?) -> Bool { json != old ?? .null }

    func immutable(_ old: JSON?) { if differs(from: old) { invalid("field is immutable") } }

    func immutable(_ names: [String], _ old: JSON?) {
        for name in names { self[name].immutable(old?[name]) }
    }

    /// Like `immutable`, for the fields whose change Kubernetes reports as forbidden.
    func forbidChanges(_ names: [String], _ old: JSON?) {
        for name in names where self[name].differs(from: old?[name]) {
            self[name].forbidden("field is immutable")
        }
    }

    /// A port's number, or the name of a container port.
    func checkPort() {
        if json.stringValue != nil { check(NameRules.portName) } else { orZero.within(1...65535) }
    }

    func checkProtocol() { oneOf(["SCTP", "TCP", "UDP"]) }

    /// The value of a text such as `25%`.
    var percent: Int64? {
        let digits: Substring = text.dropLast()
        guard text.hasSuffix("%"), !digits.isEmpty,
            digits.utf8.allSatisfy({ (0x30...0x39).contains($0) })
        else { return nil }
        return Int64(digits) ?? .max
    }

    /// Whether a count or percentage is zero.
    var isZeroShare: Bool { (percent ?? Int64(text) ?? number) == 0 }

    /// A count or a percentage.
    func checkShare(mayExceedWhole: Bool = false) {
        atLeast(0)
        if json.stringValue != nil, percent == nil {
            invalid("must be a number or a percentage, such as '25%'")
        }
        if !mayExceedWhole, let percent, percent > 100 { invalid("must not be greater than 100%") }
    }

    /// A list of `meta/v1` conditions.
    func checkConditions() {
        var types = SeenValues()
        for condition in items {
            condition["type"].unique(in: &types)
            condition["type"].check(NameRules.qualifiedName)
            condition["status"].orEmpty.oneOf(["True", "False", "Unknown"])
            condition.notNegative("observedGeneration")
            condition["lastTransitionTime"].require()
            condition["reason"].require(TextRules.conditionReason)
            condition["reason"].atMost(bytes: 1024)
            condition["message"].atMost(bytes: 32768)
        }
    }

    /// The metadata of a template, which may hold only labels and annotations.
    func checkTemplateMetadata() {
        self["labels"].checkLabels()
        self["annotations"].checkAnnotations()
        for key in keys where key != "labels" && key != "annotations" {
            self[key].forbid("cannot be set in a template")
        }
    }
}
