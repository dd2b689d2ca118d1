public import Basics
public import Documents
public import Store

/// One kind of API object with its names, its place in the store and its rules.
///
/// Built-in kinds are singletons. Custom kinds are equal if they have the same keys in the store,
/// so caches treat all versions and all revisions of a definition as one kind.
public final class ResourceKind: Sendable, Hashable {
    public enum Storage: Sendable {
        case stored
        /// The API server answers without the store, as for a TokenReview.
        case computed
        /// Another version of a stored kind. The functions need not set `apiVersion`.
        case converted(
            ResourceKind, toStorage: @Sendable (JSON) -> JSON,
            fromStorage: @Sendable (JSON) -> JSON)
    }

    /// Empty for the core group.
    public let group: String
    public let version: String
    public let kind: String
    public let plural: String
    public let singular: String
    public let shortNames: [String]
    public let categories: [String]
    public let isNamespaced: Bool
    public let verbs: [String]
    /// Subresources that are served, by name.
    public let subresources: [Subresource]
    /// Between `/registry/` and the namespace or name.
    public let storagePath: String
    /// The message of the schema tables, such as `api.core.v1.Pod`; empty for custom kinds.
    public let message: String
    public let storage: Storage
    public let rules: KindRules
    /// Nil for built-in kinds.
    public let custom: (any CustomVersion)?
    private let isCustom: Bool
    /// A small number that is unique in this process, for array lookups. Nil for custom kinds.
    public let builtInIndex: Int?
    private static let builtInCount: Locked<Int> = Locked(0)
    /// `v1` or `apps/v1`.
    public let apiVersion: String

    public static let allVerbs = [
        "create", "delete", "deletecollection", "get", "list", "patch", "update", "watch",
    ]

    public init(
        group: String, version: String, kind: String, plural: String, singular: String? = nil,
        shortNames: [String] = [],
        categories: [String] = [], isNamespaced: Bool = true, verbs: [String] = allVerbs,
        subresources: [Subresource] = [], storagePath: String? = nil, storage: Storage = .stored,
        custom: (any CustomVersion)? = nil, configure: (inout KindRules) -> Void = { _ in }
    ) {
        self.group = group
        self.version = version
        self.kind = kind
        self.plural = plural
        self.singular = singular ?? kind.lowercased()
        self.shortNames = shortNames
        self.categories = categories
        self.isNamespaced = isNamespaced
        self.verbs = verbs
        self.subresources = subresources
        self.storage = storage
        self.custom = custom
        isCustom = custom != nil
        builtInIndex = custom == nil ? Self.nextIndex() : nil
        apiVersion = group.isEmpty ? version : "\(group)/\(version)"
        var rules = KindRules()
        if case .converted(let target, _, _) = storage {
            self.storagePath = target.storagePath
            rules.table = target.rules.table
        } else {
            self.storagePath = storagePath ?? plural
        }
        configure(&rules)
        self.rules = rules
        message = custom == nil ? Schema.prefix(of: apiVersion) + kind : ""
        prefixBytes = Bytes("/registry/\(self.storagePath)/".utf8)
    }

    let prefixBytes: Bytes

    private static func nextIndex() -> Int {
        builtInCount.withLock { count in
            count += 1
            return count - 1
        }
    }

    public var listKind: String { custom?.listKind ?? kind + "List" }
    /// `pods` or `deployments.apps`, as errors name resources.
    public var qualifiedPlural: String { group.isEmpty ? plural : "\(plural).\(group)" }
    /// `Pod` or `Deployment.apps`, as validation errors name kinds.
    public var qualifiedKind: String { group.isEmpty ? kind : "\(kind).\(group)" }

    /// A PUT of an object that is not there creates it.
    public var createsOnUpdate: Bool { rules.createsOnUpdate }

    /// A PUT without resource version overwrites whatever is there.
    public var allowsUnconditionalUpdate: Bool { rules.allowsUnconditionalUpdate }

    public func hasSubresource(_ subresource: Subresource) -> Bool {
        subresources.contains(subresource)
    }

    /// The store's key of an object; `namespace` is ignored where the kind has none.
    public func key(namespace: String, name: String) -> Bytes {
        var key: Bytes = []
        key.reserveCapacity(prefixBytes.count + namespace.utf8.count + 1 + name.utf8.count)
        key += prefixBytes
        if isNamespaced {
            key.append(contentsOf: namespace.utf8)
            key.append(UInt8(ascii: "/"))
        }
        key.append(contentsOf: name.utf8)
        return key
    }

    /// Keys of the kind, in one namespace or (nil) in all.
    public func prefix(namespace: String? = nil) -> KeyRange {
        guard isNamespaced, let namespace, !namespace.isEmpty else { return .prefix(prefixBytes) }
        return .prefix(key(namespace: namespace, name: ""))
    }

    /// Whether objects of this kind are kept in the store, in this version or another.
    public var isStored: Bool { if case .computed = storage { false } else { true } }
    var ownsKeys: Bool { if case .stored = storage { true } else { false } }
    var hasGeneration: Bool { isCustom || !rules.generationFields.isEmpty }

    /// The version that the store holds.
    public var storageKind: ResourceKind {
        if case .converted(let kind, _, _) = storage { kind } else { self }
    }

    public func toStorage(_ json: JSON) -> JSON {
        guard case .converted(let kind, let convert, _) = storage else { return json }
        var result: JSON = convert(json)
        result["apiVersion"] = .string(kind.apiVersion)
        return result
    }

    public func fromStorage(_ json: JSON) -> JSON {
        guard case .converted(_, _, let convert) = storage else { return json }
        var result: JSON = convert(json)
        result["apiVersion"] = .string(apiVersion)
        return result
    }

    public static func == (left: ResourceKind, right: ResourceKind) -> Bool {
        guard left.isCustom, right.isCustom else { return left === right }
        return left.storagePath == right.storagePath && left.isNamespaced == right.isNamespaced
    }

    public func hash(into hasher: inout Hasher) {
        if isCustom { hasher.combine(storagePath) } else { hasher.combine(ObjectIdentifier(self)) }
    }
}

extension ResourceKind: CustomStringConvertible {
    public var description: String { qualifiedKind }
}
