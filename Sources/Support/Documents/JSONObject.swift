/// The members of a JSON object in the order in which they came.
///
/// Small objects, which nearly all are, are scanned; large ones have an index, so that no body of
/// a request makes the work grow with the square of its size. Equality ignores the order.
public struct JSONObject: Sendable {
    public struct Member: Sendable {
        public let key: String
        public var value: JSON

        public init(key: String, value: JSON) {
            self.key = key
            self.value = value
        }
    }

    private enum Storage: Sendable {
        case small([Member])
        case large(LargeJSONObject)
    }

    private var storage: Storage

    public init() {
        storage = .small([])
    }

    /// The caller vouches for distinct keys.
    public init(uniqueMembers members: [Member]) {
        storage =
            members.count <= LargeJSONObject.threshold
            ? .small(members) : .large(LargeJSONObject(members))
    }

    /// In order. Of a large object this is a copy: hold on to it.
    public var members: [Member] {
        switch storage {
        case .small(let members): members
        case .large(let large): large.members
        }
    }

    public var keys: [String] { members.map(\.key) }
    public var isEmpty: Bool { count == 0 }

    public var count: Int {
        switch storage {
        case .small(let members): members.count
        case .large(let large): large.count
        }
    }

    public subscript(key: String) -> JSON? {
        get {
            switch storage {
            case .small(let members): Self.index(of: key, in: members).map { members[$0].value }
            case .large(let large): large[key]
            }
        }
        set {
            if let newValue {
                replace(key, with: newValue)
            } else {
                remove(key)
            }
        }
        _modify {
            var value: JSON? = lend(key)
            defer { self[key] = value }
            yield &value
        }
    }

    public func contains(_ key: String) -> Bool { self[key] != nil }

    @inline(__always)
    private static func index(of key: String, in members: [Member]) -> Int? {
        let span: Span<Member> = members.span
        for index in span.indices where span[index].key.hasSameBytes(as: key) { return index }
        return nil
    }

    /// Returns a member and leaves null in its place, so that changing it copies nothing.
    mutating func lend(_ key: String) -> JSON? {
        guard case .small(var members) = storage else { return self[key] }
        guard let index: Int = Self.index(of: key, in: members) else { return nil }
        storage = .small([])
        var value: JSON = .null
        swap(&value, &members[index].value)
        storage = .small(members)
        return value
    }

    /// Sets a member, at its old place if it has one.
    public mutating func replace(_ key: String, with value: JSON) {
        guard case .small(var members) = storage else {
            changeLarge { $0.replace(key, with: value) }
            return
        }
        // The array is ours alone while it changes.
        storage = .small([])
        if let index = Self.index(of: key, in: members) {
            members[index].value = value
        } else {
            if members.capacity == 0 { members.reserveCapacity(4) }
            members.append(Member(key: key, value: value))
        }
        self = JSONObject(uniqueMembers: members)
    }

    /// Appends a member that the caller knows to be new.
    public mutating func append(_ key: String, _ value: JSON) {
        replace(key, with: value)
    }

    private mutating func remove(_ key: String) {
        guard case .small(var members) = storage else {
            changeLarge { $0.remove(key) }
            return
        }
        guard let index = Self.index(of: key, in: members) else { return }
        storage = .small([])
        members.remove(at: index)
        storage = .small(members)
    }

    private mutating func changeLarge(_ change: (LargeJSONObject) -> Void) {
        guard case .large(var large) = storage else { return }
        storage = .small([])
        if !isKnownUniquelyReferenced(&large) { large = LargeJSONObject(large.members) }
        change(large)
        storage = .large(large)
    }

    /// Puts a member first, as `kind` and `apiVersion` of an object conventionally are.
    public mutating func prepend(_ key: String, _ value: JSON) {
        self = JSONObject(
            uniqueMembers: [Member(key: key, value: value)] + members.filter { $0.key != key })
    }

    public mutating func removeAll(where isRemoved: (Member) -> Bool) {
        self = JSONObject(uniqueMembers: members.filter { !isRemoved($0) })
    }
}

extension JSONObject: Sequence {
    public func makeIterator() -> IndexingIterator<[Member]> { members.makeIterator() }
}

extension JSONObject: Hashable {
    public static func == (left: JSONObject, right: JSONObject) -> Bool {
        guard left.count == right.count else { return false }
        let (leftMembers, rightMembers) = (left.members, right.members)
        let (one, two): (Span<Member>, Span<Member>) = (leftMembers.span, rightMembers.span)
        // An edited copy shares its unchanged parts with the original.
        if one.isIdentical(to: two) { return true }
        for index in one.indices {
            if one[index].key.hasSameBytes(as: two[index].key) {
                guard one[index].value == two[index].value else { return false }
            } else {
                guard one[index].value == right[one[index].key] else { return false }
            }
        }
        return true
    }

    public func hash(into hasher: inout Hasher) {
        var sum = 0
        for member in self {
            var one = Hasher()
            one.combine(member.key)
            one.combine(member.value)
            sum ^= one.finalize()
        }
        hasher.combine(sum)
    }
}
