import Documents
import Objects

/// Upstream's rules for the kinds served, with its field paths and texts.
///
/// A validation is a value that gathers faults; each kind has an extension.
struct Validation {
    var errors: [FieldError] = []

    static func run(_ field: ValidatedField, _ rules: (inout Validation) -> Void) {
        var validation = Validation()
        rules(&validation)
        for error in validation.errors { field.fail { _ in error } }
    }

    mutating func checkLabels(_ json: JSON?, _ path: String) {
        errors += ValidatedField.errors(in: .null) { $0[path].holding(json ?? .null).checkLabels() }
    }

    mutating func checkAnnotations(_ json: JSON?, _ path: String) {
        errors += ValidatedField.errors(in: .null) {
            $0[path].holding(json ?? .null).checkAnnotations()
        }
    }

    mutating func checkSelector(_ json: JSON?, _ path: String) {
        errors += ValidatedField.errors(in: .null) {
            $0[path].holding(json ?? .null).checkSelector()
        }
    }

    mutating func add(_ error: FieldError) { errors.append(error) }

    /// One `Invalid value` for each fault that a rule found.
    mutating func check(_ field: String, _ value: String, _ rule: (String) -> [String]) {
        for fault in rule(value) { add(.invalid(field, value, fault)) }
    }

    mutating func checkRequired(_ json: JSON, _ key: String, _ path: String) {
        if (json[key]?.stringValue ?? "").isEmpty { add(.required("\(path).\(key)")) }
    }

    /// An absent member is fine.
    mutating func checkOneOf(_ json: JSON, _ key: String, _ path: String, _ supported: [String]) {
        guard let value = json[key]?.stringValue, !supported.contains(value) else { return }
        add(.notSupported("\(path).\(key)", value, supported))
    }

    static let notNegative = "must be greater than or equal to 0"
    static let immutable = "field is immutable"

    mutating func checkNotNegative(_ json: JSON, _ key: String, _ path: String) {
        guard let value = json[key]?.intValue, value < 0 else { return }
        add(.invalid("\(path).\(key)", .integer(value), Self.notNegative))
    }

    mutating func checkPort(_ value: Int64, _ path: String) {
        if !(1...65535).contains(value) {
            add(.invalid(path, .integer(value), "must be between 1 and 65535, inclusive"))
        }
    }

    /// A number of a port, or the name of a container's.
    mutating func checkPortReference(_ value: JSON, _ path: String) {
        if let number = value.intValue { checkPort(number, path) }
        if let name = value.stringValue { check(path, name, NameRules.portName) }
    }

    mutating func checkImmutable(_ old: JSON?, _ new: JSON?, _ path: String) {
        if old != new { add(.invalid(path, new ?? .null, Self.immutable)) }
    }
}
