public import Documents

/// A type that a field of a view can have.
public protocol FieldValue: Sendable {
    /// Reads a JSON value. An absent or mistyped value reads as the type's zero.
    init(field: JSON)
    var fieldJSON: JSON { get }
}

/// Typed access to a JSON document, such as `CoreV1.Pod(json).spec.nodeName`.
///
/// A view holds only the document, so it keeps the fields that it does not name. An absent
/// message reads as a view of `null` with zero fields; `exists` tells it from an empty one.
/// Quantities and int-or-string values stay `JSON`, and bytes stay Base64 text.
public protocol DocumentView: FieldValue {
    var json: JSON { get set }
    init(_ json: JSON)
}

extension DocumentView {
    /// An empty message.
    public init() { self.init(.object(JSONObject())) }
    public init(field: JSON) { self.init(field) }
    /// Assigning this value removes a field.
    public static var absent: Self { Self(.null) }
    public var fieldJSON: JSON { json }
    public var exists: Bool { !json.isNull }
    public var ifPresent: Self? { exists ? self : nil }
}

extension String: FieldValue {
    public init(field: JSON) { self = field.stringValue ?? "" }
    public var fieldJSON: JSON { .string(self) }
    /// Nil for the empty text that a view gives for a missing name or UID.
    package var ifPresent: String? { isEmpty ? nil : self }
}

extension Int64: FieldValue {
    public init(field: JSON) { self = field.intValue ?? 0 }
    public var fieldJSON: JSON { .integer(self) }
}

extension Bool: FieldValue {
    public init(field: JSON) { self = field.boolValue ?? false }
    public var fieldJSON: JSON { .bool(self) }
}

extension JSON: FieldValue {
    public init(field: JSON) { self = field }
    public var fieldJSON: JSON { self }
}
