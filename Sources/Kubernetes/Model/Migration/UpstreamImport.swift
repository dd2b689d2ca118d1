public import Basics
import Documents
import Kinds
import Objects
import Store
import Views

/// Turns the keys of kube-apiserver's etcd into stored objects, and notes what it leaves out.
///
/// Nothing is validated again: what the old cluster accepted is kept, with its UID and status.
public struct UpstreamImport {
    /// Keys of one resource that are left out for one reason.
    public struct Omission: Sendable {
        public let resource: String
        public let reason: String
        public fileprivate(set) var count: Int = 0
        /// The first few.
        public fileprivate(set) var names: [String] = []
    }

    /// The keys under these must come first, in this order: they decide about the others.
    package static let firstPrefixes: [Bytes] = [
        ResourceKind.customResourceDefinition, .node, .serviceCIDR, .service, .daemonSet,
        .deployment, .replicaSet,
    ].map { $0.prefix().start }
    private static let namesMax: Int = 5
    private static let allocations: [Bytes] = ["serviceips", "secondaryserviceips"].map {
        Bytes("/registry/ranges/\($0)".utf8)
    }

    /// Those whose objects are left out. The others go on running as workloads.
    package var replacedParts: Set<ReplacedPart> = Set(ReplacedPart.allCases)
    /// Whether the new cluster has the old one's signing key.
    package var keepsTokens: Bool = false
    /// Whether hosts will join under the names of the old nodes.
    package var keepsNodes: Bool = false
    /// How to give the keys of encrypted objects.
    package var keysAdvice: String = "give --encryption-provider-config"

    private let keys: UpstreamKeys?
    /// `group/plural` of the definitions that are kept.
    private var customPaths: Set<String> = []
    private var omitted: [[String]: Omission] = [:]
    /// The UIDs of the replaced parts' objects. A ReplicaSet would start pods without its owner.
    private var replacedOwners: Set<String> = []
    /// The number of objects that are kept, by resource.
    public private(set) var kept: [String: Int] = [:]
    /// The number of objects that are left out because they cannot be decoded.
    public private(set) var unreadableCount: Int = 0
    package private(set) var old: OldCluster = OldCluster()
    package private(set) var findings: ImportFindings = ImportFindings()
    /// The workloads that are left out, as `NAMESPACE/NAME`.
    package private(set) var replaced: [ReplacedPart: [String]] = [:]
    public private(set) var hadEncryptedSecrets: Bool = false
    /// Fields that Martlet's schemas lack, with their resource. Only JSON shows them.
    public private(set) var droppedFields: Set<String> = []

    /// Without `keys`, an encrypted object is an error.
    public init(keys: UpstreamKeys?) { self.keys = keys }

    /// By resource and reason.
    public var omissions: [Omission] {
        omitted.values.sorted { ($0.resource, $0.reason) < ($1.resource, $1.reason) }
    }

    /// Whether it has NetworkPolicies that nothing enforced, and that get Martlet's pod network.
    package var hasDormantPolicies: Bool {
        guard kept[ResourceKind.networkPolicy.qualifiedPlural] != nil,
            replacedParts.contains(.podNetwork)
        else { return false }
        let plugins: [String] = replaced[.podNetwork] ?? []
        guard plugins.allSatisfy({ $0.contains("flannel") }) else { return false }
        guard old.isK3s else { return !plugins.isEmpty }
        return (old.flags["disable-network-policy"]?.last ?? "false") != "false"
    }

    /// The value to store under the same key; nil if the key is left out.
    /// Throws if it cannot be decrypted.
    public mutating func convert(key: Bytes, value: Bytes) throws(MigrationError) -> Bytes? {
        let parts: [Substring] = key.readable.split(separator: "/")
        guard key.hasPrefix(Bytes("/registry/".utf8)), parts.count > 2 else {
            return omit("other keys", key.readable, "they are not Kubernetes objects")
        }
        let place = ResourceKind.parse(key: key)
        let depth: Int = parts[1].contains(".") ? 2 : 1
        let path: String = parts[1...depth].joined(separator: "/")
        let resource: String =
            place?.kind.qualifiedPlural ?? parts[1...depth].reversed().joined(separator: ".")
        let name: String =
            place.map { $0.namespace.isEmpty ? $0.name : "\($0.namespace)/\($0.name)" }
            ?? parts.dropFirst(depth + 1).joined(separator: "/")
        if Self.allocations.contains(key) { old.observe(allocation: value) }
        guard place != nil || customPaths.contains(path) else {
            let isInternal: Bool = ["ranges", "masterleases", "peerserverleases"].contains(path)
            return omit(
                resource, name,
                isInternal ? "kube-apiserver's own records" : "no such resource is defined")
        }
        if place?.kind != .node,
            let reason = place.flatMap({ OldClusterParts.reason(for: $0.kind) })
        {
            return omit(resource, name, reason)
        }
        var plain: Bytes = value
        if let provider: String = UpstreamValue.provider(of: value) {
            if place?.kind == .secret { hadEncryptedSecrets = true }
            guard UpstreamKeys.providers.contains(provider) else {
                throw MigrationError(
                    "\(key.readable) is encrypted by \(provider), which cannot be read; have the"
                        + " old cluster store it with another provider first")
            }
            guard let keys else {
                throw MigrationError("\(key.readable) is encrypted; \(keysAdvice)")
            }
            guard let opened = keys.open(value, at: key) else {
                throw MigrationError(
                    "no \(provider) key of the EncryptionConfiguration decrypts \(key.readable)")
            }
            plain = opened
        }
        var json: JSON
        do throws(MigrationError) { json = try UpstreamValue.decode(plain) } catch {
            return fail(resource, name, error.description)
        }
        do throws(MigrationError) {
            if OldClusterParts.release(&json) { throw MigrationError("they were being deleted") }
            if let place {
                guard let adopted = try adopt(json, as: place.kind, at: key) else { return nil }
                json = adopted
            }
            guard json["metadata"]?.objectValue != nil else { throw MigrationError("no metadata") }
            json.set(nil, at: "metadata", "selfLink")
            OldClusterParts.removeNodeOwners(&json)
            kept[resource, default: 0] += 1
            return StoredValue.encode(json)
        } catch {
            return omit(resource, name, error.description)
        }
    }

    /// An object of a built-in kind as Martlet stores it. Throws the reason to leave it out, and
    /// returns nil for one of a replaced part.
    private mutating func adopt(_ stored: JSON, as kind: ResourceKind, at key: Bytes)
        throws(MigrationError) -> JSON?
    {
        var json: JSON = stored
        if json["apiVersion"]?.stringValue == BetaDefinition.apiVersion {
            json = BetaDefinition.converted(json)
        }
        let named: String = json["apiVersion"]?.stringValue ?? ""
        let version: String = UpstreamValue.sameSchema[named] ?? named
        json["apiVersion"] = .string(version)
        guard let served = Kinds.find(apiVersion: version, kind: kind.kind),
            served.storagePath == kind.storagePath
        else { throw MigrationError("stored as \(version), which Martlet does not serve") }
        do {
            let conformed = try RequestBody.conform(json, expected: served)
            json = conformed.json
            for warning in conformed.warnings where droppedFields.count < 100 && kind != .node {
                droppedFields.insert("\(kind.qualifiedPlural): \(warning)")
            }
        } catch {
            throw MigrationError(error.message)
        }
        if case .converted(_, let toStorage, _) = served.storage { json = toStorage(json) }
        kind.rules.defaults(&json)
        var object = Object(kind: kind, json: json)
        guard object.key == key else { throw MigrationError("the name differs from the key") }
        old.observe(object)
        let part = ReplacedPart(object)
        if isReplaced(object, as: part) { return nil }
        if part == nil,
            let reason = OldClusterParts.reason(for: kind) ?? OldClusterParts.reason(for: object)
        {
            throw MigrationError(reason)
        }
        if keepsNodes { OldClusterParts.pin(&object, in: old) }
        OldClusterParts.detach(&object, keepsTokens: keepsTokens)
        if replacedParts.contains(.localStorage) { adoptStorage(&object) }
        findings.observe(kept: object)
        if kind == .customResourceDefinition, let group = object.spec["group"]?.stringValue,
            let plural = object.spec.path("names", "plural")?.stringValue
        {
            customPaths.insert("\(group)/\(plural)")
        }
        return object.json
    }

    /// Whether the object belongs to a replaced part, itself or through an owner.
    private mutating func isReplaced(_ object: Object, as part: ReplacedPart?) -> Bool {
        if let part, replacedParts.contains(part) {
            if object.kind == .deployment || object.kind == .daemonSet {
                replaced[part, default: []].append("\(object.namespace)/\(object.name)")
            }
        } else if object.controllerOwner.map({ replacedOwners.contains($0.uid) }) != true {
            return false
        }
        if !object.uid.isEmpty { replacedOwners.insert(object.uid) }
        return true
    }

    private mutating func adoptStorage(_ object: inout Object) {
        if object.kind == .storageClass, LocalPathAdoption.adopt(class: &object) {
            droppedFields.insert("the StorageClass \(object.name): its parameters")
        }
        guard object.kind == .persistentVolume,
            let node = LocalPathAdoption.adopt(volume: &object, nodes: old.nodesByHostName)
        else { return }
        let claim: CoreV1.ObjectReference = CoreV1.PersistentVolume(object).spec.claimRef
        findings.adopted[node, default: []].append(
            claim.exists ? "\(claim.namespace)/\(claim.name)" : object.name)
    }

    private mutating func fail(_ resource: String, _ name: String, _ reason: String) -> Bytes? {
        unreadableCount += 1
        return omit(resource, name, reason)
    }

    private mutating func omit(_ resource: String, _ name: String, _ reason: String) -> Bytes? {
        var omission = omitted[[resource, reason]] ?? Omission(resource: resource, reason: reason)
        omission.count += 1
        if omission.names.count < Self.namesMax { omission.names.append(name) }
        omitted[[resource, reason]] = omission
        return nil
    }
}
