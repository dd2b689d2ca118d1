public import Documents

/// A place in a document under validation: its value, its path, and where its errors go.
///
/// Rules navigate with subscripts and report on the field they reach:
/// `object["spec"]["replicas"].invalid("must be odd")`. An absent field has the value `null`.
public struct ValidatedField {
    private final class Report {
        let tracksPaths: Bool
        var errors: [FieldError] = []
        var count: Int = 0

        init(tracksPaths: Bool) { self.tracksPaths = tracksPaths }
    }

    /// Further errors of one object are dropped.
    public static let errorsMax: Int = 1000

    public let json: JSON
    private let path: String
    private let report: Report

    /// Runs rules on a document. Paths are built only in a second run, after an error was found.
    public static func errors(in json: JSON, _ rules: (ValidatedField) -> Void) -> [FieldError] {
        let quick: Report = Report(tracksPaths: false)
        rules(ValidatedField(json: json, path: "", report: quick))
        guard quick.count > 0 else { return [] }
        let full: Report = Report(tracksPaths: true)
        rules(ValidatedField(json: json, path: "", report: full))
        return full.errors
    }

    private func child(_ value: JSON?, _ step: @autoclosure () -> String) -> ValidatedField {
        ValidatedField(
            json: value ?? .null, path: report.tracksPaths ? path + step() : "", report: report)
    }

    public subscript(name: String) -> ValidatedField {
        child(json[name], path.isEmpty ? name : "." + name)
    }

    /// An entry of a map, with the path `map[key]`.
    public subscript(key key: String) -> ValidatedField { child(json[key], "[\(key)]") }
    public subscript(index: Int) -> ValidatedField { child(json[index], "[\(index)]") }

    /// Another value at this path, for errors that Kubernetes reports away from their cause.
    public func holding(_ value: JSON) -> ValidatedField { child(value, "") }
    public func holding(text: String) -> ValidatedField { holding(.string(text)) }

    public var items: [ValidatedField] { json.elements.indices.map { self[$0] } }
    public var keys: [String] { json.objectValue?.keys ?? [] }
    public var text: String { json.stringValue ?? "" }
    public var number: Int64 { json.intValue ?? 0 }
    public var exists: Bool { !json.isNull }
    public var isTrue: Bool { json.boolValue == true }
    /// The number of items, entries or bytes.
    public var count: Int { json.arrayValue?.count ?? json.objectValue?.count ?? text.utf8.count }
    public var isEmpty: Bool { count == 0 }
    /// The errors reported so far in the whole document.
    public var errorCount: Int { report.count }

    /// Reports the error that `make` builds from this field's path.
    public func fail(_ make: (String) -> FieldError) {
        report.count += 1
        if report.tracksPaths, report.count <= Self.errorsMax { report.errors.append(make(path)) }
    }

    public func required(_ detail: String = "") { fail { .required($0, detail) } }
    public func forbidden(_ detail: String) { fail { .forbidden($0, detail) } }
    public func invalid(_ detail: String) { fail { .invalid($0, json, detail) } }
    public func duplicate() { fail { .duplicate($0, json) } }
    public func tooLong(_ bytesMax: Int) { fail { .tooLong($0, bytesMax: bytesMax) } }

    /// Reports each problem that a rule finds in the text, even if that is empty.
    public func check(_ rule: (String) -> [String]) {
        for problem in rule(text) { holding(text: text).invalid(problem) }
    }

    /// The text must not be empty and must pass the rule.
    public func require(_ rule: (String) -> [String] = { _ in [] }) {
        if isEmpty { required() } else { check(rule) }
    }
}
