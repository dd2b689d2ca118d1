public import Objects

/// Something worth telling the users of an object, in upstream's words.
public struct EventRecord: Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable {
        case normal = "Normal"
        case warning = "Warning"
    }

    public var kind: Kind
    public var reason: String
    public var message: String
    public var regarding: ObjectReference
    public var uid: String
    public var revision: Int64
    /// The part of the object that is meant, such as `spec.containers{web}`.
    public var fieldPath: String = ""

    public init(_ kind: Kind, _ reason: String, _ message: String, about object: Object) {
        self.kind = kind
        self.reason = reason
        self.message = message
        regarding = ObjectReference(object)
        uid = object.uid
        revision = object.revision
    }

    /// Events of cluster-wide objects live in `default`.
    public var namespace: String {
        regarding.namespace.isEmpty ? "default" : regarding.namespace
    }
}
