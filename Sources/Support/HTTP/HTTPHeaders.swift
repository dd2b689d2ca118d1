/// Header fields in the order in which they came; names are lower case.
public struct HTTPHeaders: Sendable, Hashable {
    public struct Field: Sendable, Hashable {
        public var name: String
        public var value: String

        public init(name: String, value: String) {
            self.name = name
            self.value = value
        }

        /// Compares bytes: `String` would equate different Unicode forms of one text.
        public static func == (left: Field, right: Field) -> Bool {
            guard left.name == right.name else { return false }
            let (one, other): (String, String) = (left.value, right.value)
            // ASCII has only one form.
            if one.utf8Span.isKnownASCII, other.utf8Span.isKnownASCII { return one == other }
            return one.utf8.elementsEqual(other.utf8)
        }
    }

    public private(set) var fields: [Field] = []

    public init() {}

    public init(_ fields: [(String, String)]) {
        for (name, value) in fields { add(name, value) }
    }

    /// The first value of `name`, which must be lower case.
    public func first(_ name: String) -> String? {
        let all: Span<Field> = fields.span
        for index in all.indices where all[index].name.utf8.count == name.utf8.count {
            if all[index].name == name { return all[index].value }
        }
        return nil
    }

    /// Every value of `name`, in order.
    public func all(_ name: String) -> [String] {
        fields.lazy.filter { $0.name == name }.map(\.value)
    }

    public mutating func add(_ name: String, _ value: String) {
        if fields.isEmpty { fields.reserveCapacity(6) }
        fields.append(Field(name: loweredName(name), value: value))
    }

    /// Replaces every value of `name`.
    public mutating func set(_ name: String, _ value: String) {
        let name = loweredName(name)
        fields.removeAll { $0.name == name }
        fields.append(Field(name: name, value: value))
    }

    public mutating func remove(_ name: String) {
        fields.removeAll { $0.name == name }
    }

    public subscript(_ name: String) -> String? {
        get { first(name) }
        set {
            if let newValue { set(name, newValue) } else { remove(name) }
        }
    }

    /// For names that are known to be lower case already, as HTTP/2 demands of its peers.
    mutating func appendLowered(_ name: String, _ value: String) {
        fields.append(Field(name: name, value: value))
    }

    mutating func reserveCapacity(_ count: Int) {
        fields.reserveCapacity(count)
    }
}

extension HTTPHeaders: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral elements: (String, String)...) {
        self.init(elements)
    }
}

extension HTTPHeaders: Sequence {
    public func makeIterator() -> IndexingIterator<[Field]> { fields.makeIterator() }
}

private func loweredName(_ name: String) -> String {
    guard name.utf8.contains(where: { $0 &- 0x41 < 26 }) else { return name }
    return unsafe String(unsafeUninitializedCapacity: name.utf8.count) { out in
        for (index, byte) in name.utf8.enumerated() {
            unsafe out[index] = byte &- 0x41 < 26 ? byte | 0x20 : byte
        }
        return name.utf8.count
    }
}
