public import Objects

/// Names one object: its kind, namespace (empty for cluster-wide kinds) and name.
public struct ObjectReference: Sendable, Hashable {
    public var kind: ResourceKind
    public var namespace: String
    public var name: String

    public init(_ kind: ResourceKind, namespace: String, name: String) {
        self.kind = kind
        self.namespace = namespace
        self.name = name
    }

    public init(_ object: Object) {
        self.init(object.kind, namespace: object.namespace, name: object.name)
    }
}

extension ObjectReference: Comparable {
    public static func < (left: ObjectReference, right: ObjectReference) -> Bool {
        if left.namespace != right.namespace { return left.namespace < right.namespace }
        if left.name != right.name { return left.name < right.name }
        return left.kind.plural < right.kind.plural
    }
}
