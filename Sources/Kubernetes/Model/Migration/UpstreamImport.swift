public import Basics
import Documents
import Kinds
import Objects
import Store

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

    /// The keys of CustomResourceDefinitions start with this. They must come first.
    public static let definitionPrefix: Bytes = ResourceKind.customResourceDefinition.prefix().start
    private static let namesMax: Int = 5

    private let keys: UpstreamKeys?
    /// `group/plural` of the definitions that are kept.
    private var customPaths: Set<String> = []
    private var omitted: [[String]: Omission] = [:]
    /// The number of objects that are kept, by resource.
    public private(set) var kept: [String: Int] = [:]
    /// The number of objects that are left out because they cannot be decrypted or decoded.
    public private(set) var unreadableCount: Int = 0
    /// The old cluster's IPv4 range of Services, if the keys have shown it.
    public private(set) var serviceRange: IPNetwork?
    public private(set) var hadEncryptedSecrets: Bool = false
    /// Fields that Martlet's schemas lack, with their resource. Only JSON shows them.
    public private(set) var droppedFields: Set<String> = []

    /// Without `keys`, encrypted objects are left out.
    public init(keys: UpstreamKeys?) { self.keys = keys }

    /// By resource and reason.
    public var omissions: [Omission] {
        omitted.values.sorted { ($0.resource, $0.reason) < ($1.resource, $1.reason) }
    }

    /// The value to store under the same key; nil if the key is left out.
    /// Throws if the given keys cannot decrypt it.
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
        if key == Bytes("/registry/ranges/serviceips".utf8) { noteRange(in: value) }
        guard place != nil || customPaths.contains(path) else {
            let isInternal: Bool = ["ranges", "masterleases", "peerserverleases"].contains(path)
            return omit(
                resource, name,
                isInternal ? "kube-apiserver's own records" : "no such resource is defined")
        }
        if let reason = place.flatMap({ OldClusterParts.reason(for: $0.kind) }) {
            return omit(resource, name, reason)
        }
        var plain: Bytes = value
        if let provider: String = UpstreamValue.provider(of: value) {
            if place?.kind == .secret { hadEncryptedSecrets = true }
            guard UpstreamKeys.providers.contains(provider) else {
                return fail(resource, name, "encrypted by \(provider), which cannot be read")
            }
            guard let keys else {
                return fail(resource, name, "encrypted; give --encryption-provider-config")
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
            if let place { json = try adopt(json, as: place.kind, at: key) }
            guard json["metadata"]?.objectValue != nil else { throw MigrationError("no metadata") }
            json.set(nil, at: "metadata", "selfLink")
            kept[resource, default: 0] += 1
            return StoredValue.encode(json)
        } catch {
            return omit(resource, name, error.description)
        }
    }

    /// An object of a built-in kind as Martlet stores it. Throws the reason to leave it out.
    private mutating func adopt(_ stored: JSON, as kind: ResourceKind, at key: Bytes)
        throws(MigrationError) -> JSON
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
            for warning in conformed.warnings where droppedFields.count < 100 {
                droppedFields.insert("\(kind.qualifiedPlural): \(warning)")
            }
        } catch {
            throw MigrationError(error.message)
        }
        if case .converted(_, let toStorage, _) = served.storage { json = toStorage(json) }
        kind.rules.defaults(&json)
        var object = Object(kind: kind, json: json)
        guard object.key == key else { throw MigrationError("the name differs from the key") }
        if kind == .serviceCIDR, object.name == "kubernetes" {
            noteRange(in: object.spec["cidrs"]?.bytes() ?? [])
        }
        if let reason = OldClusterParts.reason(for: object) { throw MigrationError(reason) }
        OldClusterParts.detach(&object)
        if kind == .customResourceDefinition, let group = object.spec["group"]?.stringValue,
            let plural = object.spec.path("names", "plural")?.stringValue
        {
            customPaths.insert("\(group)/\(plural)")
        }
        return object.json
    }

    /// The range is text in the allocator's record, whether that is protobuf or JSON.
    private mutating func noteRange(in value: Bytes) {
        let words = value.split { !(UInt8(ascii: ".")...UInt8(ascii: "9")).contains($0) }
        let texts: [String] = words.map { String(decoding: $0, as: UTF8.self) }
        let ranges: [IPNetwork] = texts.filter { $0.contains(".") }.compactMap { IPNetwork($0) }
        serviceRange = ranges.first ?? serviceRange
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
