/// Describes JSON data to CEL: its types for checking and conversion, and its size for estimates.
public protocol CELSchema: AnyObject, Sendable {
    var celKind: CELSchemaKind { get }
    /// The most bytes of a string, or entries of a list or map; 0 for other kinds.
    var celSizeMax: UInt64 { get }
    /// The schema of a list's items or a map's values.
    var celElement: (any CELSchema)? { get }
    /// The key fields of an associative list; empty for a set; nil if order matters.
    var celListKeys: [String]? { get }
    func celProperty(_ name: String) -> (any CELSchema)?
}

public enum CELSchemaKind: Sendable {
    case dyn, bool, int, double, string, bytes, duration, date, timestamp, list, map, object
    /// Data without a declared type, which expressions cannot read.
    case hidden
}

extension CELSchema {
    /// Valid while the schema lives. It does not retain the schema, which may own its programs.
    public var celType: CELType? {
        switch celKind {
        case .hidden: return nil
        case .dyn: return .dyn
        case .bool: return .bool
        case .int: return .int
        case .double: return .double
        case .string: return .string
        case .bytes: return .bytes
        case .duration: return .duration
        case .date, .timestamp: return .timestamp
        case .list: return celElement?.celType.map { .list($0) }
        case .map: return celElement?.celType.map { .map(.string, $0) }
        case .object:
            var object = CELObjectType("object") { [weak self] in
                self?.celProperty($0)?.celType
            }
            object.identity = ObjectIdentifier(self)
            return .object(object)
        }
    }
}
