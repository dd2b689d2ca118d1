public import Documents

/// Where the `scale` subresource finds its values in an object.
public struct ScalePaths: Sendable {
    public var specReplicas: [String] = ["spec", "replicas"]
    public var statusReplicas: [String] = ["status", "replicas"]
    /// A label selector in text form, which only custom resources have.
    public var selectorText: [String]?

    public init() {}
}

extension JSON {
    /// The value behind a chain of keys. Setting it creates the objects on the way.
    public subscript(path path: [String]) -> JSON? {
        get { path.reduce(Optional(self)) { $0?[$1] } }
        set {
            guard let key: String = path.first else { return self = newValue ?? .null }
            update(key) { $0[path: Array(path.dropFirst())] = newValue }
        }
    }
}
