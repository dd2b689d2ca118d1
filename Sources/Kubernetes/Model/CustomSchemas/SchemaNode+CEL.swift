import Basics
public import CEL
import Documents

extension SchemaNode: CELSchema {
    /// What has no declared limit is limited by the size of a request.
    static let requestBytes: UInt64 = 3 << 20

    /// The fields that rules can read in every resource.
    private static let implicit: SchemaNode = {
        let text: JSON = ["type": "string"]
        let metadata: JSON = [
            "type": "object", "properties": ["name": text, "generateName": text],
        ]
        return SchemaNode(root: [
            "properties": ["apiVersion": text, "kind": text, "metadata": metadata]
        ])
    }()

    public var celKind: CELSchemaKind {
        switch type {
        case nil: return isIntOrString ? .dyn : .hidden
        case .array: return .list
        case .boolean: return .bool
        case .integer: return .int
        case .number: return .double
        case .object: return properties.isEmpty && element != nil ? .map : .object
        case .string:
            switch constraints?.format {
            case .byte: return .bytes
            case .duration: return .duration
            case .date: return .date
            case .datetime where constraints?.formatName == "date-time": return .timestamp
            default: return .string
            }
        }
    }

    public var celElement: (any CELSchema)? { element }
    public var celListKeys: [String]? { listKeys }

    public func celProperty(_ name: String) -> (any CELSchema)? {
        let declared: SchemaNode? = properties[name]
        guard isResource, let implied: SchemaNode = Self.implicit.properties[name] else {
            return declared
        }
        let isComplete: Bool = implied.properties.keys.allSatisfy { declared?.member($0) != nil }
        return isComplete ? declared ?? implied : implied
    }

    public var celSizeMax: UInt64 {
        let room: UInt64 = Self.requestBytes - 2
        let length: UInt64? = constraints?.length.max.map { UInt64(clamping: $0) }
        switch celKind {
        case .list: return declaredCountMax ?? room / ((element?.bytesMin ?? 1) + 1)
        case .map: return declaredCountMax ?? room / ((element?.bytesMin ?? 1) + 6)
        case .bytes: return length ?? room
        case .duration, .timestamp: return 32
        case .date: return 12
        case .string, .dyn:
            if let length { return length.saturatingMultiply(4) }
            let sizes: [Int] = constraints?.allowed.compactMap { $0.stringValue?.utf8.count } ?? []
            return sizes.max().map { UInt64($0) } ?? room
        default: return 0
        }
    }

    var declaredCountMax: UInt64? {
        let count: Int64? = type == .array ? constraints?.items.max : constraints?.members.max
        return count.map { UInt64(clamping: $0) }
    }

    /// The shortest JSON text of a valid value.
    var bytesMin: UInt64 {
        switch celKind {
        case .dyn, .hidden, .int, .double: return 1
        case .string, .bytes, .list, .map: return 2
        case .duration: return 3
        case .bool: return 4
        case .date: return 12
        case .timestamp: return 21
        case .object:
            var total: UInt64 = 2
            for name in Set(constraints?.required ?? []) {
                guard let child = properties[name], child.defaultValue == nil else { continue }
                total += UInt64(name.utf8.count + 4) + child.bytesMin
            }
            return total
        }
    }
}
