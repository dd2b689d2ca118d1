public import Documents

/// A place in a document under validation: its value, its path, and where its errors go.
///
/// Rules navigate with subscripts and report on the field they reach:
/// `object["spec"]["replicas"].invalid("must be odd")`. An absent field has the value `null`.
/// A field is valid only during the call of `errors(in:_:)` that made it.
@safe public struct ValidatedField {
    private final class Report {
        var errors: [FieldError] = []
        var count: Int = 0
    }

    /// Further errors of one object are dropped.
    public static let errorsMax: Int = 1000

    public let json: JSON
    private let tracksPaths: Bool
    private let path: String
    /// Not reference-counted, because rules make hundreds of fields for each object.
    private let unretained: Unmanaged<Report>
    private var report: Report { unsafe unretained.takeUnretainedValue() }

    private init(root: JSON, _ report: Report, tracksPaths: Bool) {
        json = root
        self.tracksPaths = tracksPaths
        path = ""
        unsafe unretained = Unmanaged.passUnretained(report)
    }

    private init(_ json: JSON, path: String, parent: borrowing ValidatedField) {
        self.json = json
        tracksPaths = parent.tracksPaths
        self.path = path
        unsafe unretained = parent.unretained
    }

    /// Runs rules on a document. Paths are built only in a second run, after an error was found.
    public static func errors(in json: JSON, _ rules: (ValidatedField) -> Void) -> [FieldError] {
        let report = Report()
        defer { withExtendedLifetime(report) {} }
        rules(ValidatedField(root: json, report, tracksPaths: false))
        guard report.count > 0 else { return [] }
        report.count = 0
        rules(ValidatedField(root: json, report, tracksPaths: true))
        return report.errors
    }

    @inline(__always)
    private func child(_ value: JSON?, _ step: @autoclosure () -> String) -> ValidatedField {
        ValidatedField(value ?? .null, path: tracksPaths ? path + step() : "", parent: self)
    }

    public subscript(name: String) -> ValidatedField {
        @inline(never) get { child(json[name], path.isEmpty ? name : "." + name) }
    }

    /// An entry of a map, with the path `map[key]`.
    public subscript(key key: String) -> ValidatedField { child(json[key], "[\(key)]") }
    public subscript(index: Int) -> ValidatedField { child(json[index], "[\(index)]") }

    /// Another value at this path, for errors that Kubernetes reports away from their cause.
    public func holding(_ value: JSON) -> ValidatedField { child(value, "") }
    public func holding(text: String) -> ValidatedField { holding(.string(text)) }

    public var items: [ValidatedField] {
        guard case .array(let elements) = json else { return [] }
        return elements.indices.map { index in child(elements[index], "[\(index)]") }
    }
    public var keys: [String] { json.objectValue?.keys ?? [] }
    public var text: String { json.stringValue ?? "" }
    public var number: Int64 { json.intValue ?? 0 }
    public var exists: Bool { !json.isNull }
    public var isTrue: Bool { json.boolValue == true }
    /// The number of items, entries or bytes.
    public var count: Int {
        switch json {
        case .array(let elements): elements.count
        case .object(let object): object.count
        case .string(let text): text.utf8.count
        default: 0
        }
    }
    public var isEmpty: Bool { count == 0 }
    /// The errors reported so far in the whole document.
    public var errorCount: Int { report.count }

    /// Reports the error that `make` builds from this field's path.
    public func fail(_ make: (String) -> FieldError) {
        report.count += 1
        if tracksPaths, report.count <= Self.errorsMax { report.errors.append(make(path)) }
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
