import Documents
public import Objects

/// An action on a resource, or on a non-resource path.
public struct AccessRequest: Sendable, Hashable {
    public var verb: String
    public var group = ""
    /// Only webhooks see it.
    public var version = ""
    public var resource = ""
    public var subresource = ""
    public var namespace = ""
    public var name = ""
    /// The node to which a field selector on `spec.nodeName` limits the request.
    public var selectedNode = ""
    /// Set only for non-resource requests.
    public var path: String?

    public init(
        verb: String, group: String = "", resource: String, subresource: String = "",
        namespace: String = "", name: String = ""
    ) {
        self.verb = verb
        self.group = group
        self.resource = resource
        self.subresource = subresource
        self.namespace = namespace
        self.name = name
    }

    public init(verb: String, path: String) {
        self.verb = verb
        self.path = path
    }

    /// Takes over what a request's field selector says about a node.
    public mutating func select(_ fields: FieldSelector) {
        let term = fields.requirements.first { $0.field == "spec.nodeName" && $0.isEqual }
        if let term { selectedNode = term.value }
    }

    /// `pods` or `pods/log`.
    public var fullResource: String {
        subresource.isEmpty ? resource : "\(resource)/\(subresource)"
    }

    /// The 403 for a user who may not do this.
    public func refusal(_ user: UserInfo) -> APIError {
        if let path {
            return .forbidden(
                "forbidden: User \"\(user.name)\" cannot \(verb) path \"\(path)\"", details: [:])
        }
        return .forbidden(
            user: user.name, verb: verb, group: group, resource: fullResource,
            namespace: namespace, name: name, isNamespaced: !namespace.isEmpty)
    }
}

/// Decides what users may do.
public protocol Authorizer: Sendable {
    func allows(_ user: UserInfo, _ request: AccessRequest) async throws(APIError) -> Bool
}

extension Authorizer {
    /// Throws 403 unless the request is allowed.
    public func require(_ user: UserInfo, _ request: AccessRequest) async throws(APIError) {
        guard try await allows(user, request) else { throw request.refusal(user) }
    }
}
