public import Objects
public import Store

/// The objects of one kind that a list or watch asks for. A nil field matches everything.
public struct ObjectSelector: Sendable {
    public let kind: ResourceKind
    public let namespace: String?
    public let name: String?
    public let node: String?
    public let labels: LabelSelector
    /// A further condition, evaluated on the reader's task.
    public let filter: (@Sendable (CachedObject) -> Bool)?

    public init(
        _ kind: ResourceKind, namespace: String? = nil, name: String? = nil, node: String? = nil,
        labels: LabelSelector = .everything, filter: (@Sendable (CachedObject) -> Bool)? = nil
    ) {
        self.kind = kind
        self.namespace = kind.isNamespaced && namespace != "" ? namespace : nil
        self.name = name
        self.node = node
        self.labels = labels
        self.filter = filter
    }

    /// The smallest range of the store that holds every match.
    public var range: KeyRange {
        guard let name, namespace != nil || !kind.isNamespaced else {
            return kind.prefix(namespace: namespace)
        }
        return .key(kind.key(namespace: namespace ?? "", name: name))
    }

    var isEverything: Bool {
        namespace == nil && name == nil && node == nil && labels.isEverything && filter == nil
    }

    public func matches(_ object: CachedObject) -> Bool {
        if let namespace, namespace != object.namespace { return false }
        if let name, !name.utf8.elementsEqual(object.name.utf8) { return false }
        if let node, node != object.nodeName { return false }
        return labels.matches(labels: object.labels) && filter?(object) != false
    }

    /// Index buckets that each hold every match, the usually smallest first.
    var buckets: [(index: ObjectIndex, key: String)] {
        var found: [(index: ObjectIndex, key: String)] = []
        if let node { found.append((.node, node)) }
        for term in labels.requirements where term.values.count == 1 {
            guard term.operator == .equals || term.operator == .isIn else { continue }
            found.append((.label, "\(term.key)=\(term.values[0])"))
        }
        if let namespace { found.append((.namespace, namespace)) }
        return found
    }
}
