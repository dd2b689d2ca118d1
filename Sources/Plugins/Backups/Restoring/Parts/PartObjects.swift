import Basics
import Destinations
import Documents
import Encryption
import Journal
import Keyspace
import Kinds
import Objects
import Store
import Views
import VolumeCopies

/// What a snapshot holds of a part: its objects, their volumes, pods and definitions, and the
/// cluster-wide objects of its Helm releases. A claim comes with its namespace's leader locks.
struct PartObjects {
    /// By key.
    private(set) var objects: [Bytes: JSON] = [:]
    /// The keys of values that cannot be decoded.
    private(set) var unreadable: [String] = []
    private let part: PartName

    /// Reads the file once, and keeps nothing of other namespaces.
    init(_ part: PartName, snapshot: String, keys: SecretKeys?) throws {
        self.part = part
        let volumes = ResourceKind.persistentVolume.prefix()
        var latest: [Bytes: Bytes] = [:]
        let history = try SnapshotHistory(snapshot)
        while let item = try history.next() {
            guard case .change(let change) = item else { continue }
            let key: Bytes = change.keyValue.key
            guard
                isInside(key) || volumes.contains(key) || kindOfLock(at: key) != nil
                    || part.claim == nil && ResourceKind.parse(key: key)?.kind.isNamespaced == false
            else { continue }
            latest[key] = change.isDelete ? nil : change.keyValue.value
        }
        var pending: [Bytes] = latest.keys.filter(isInside)
        while let key: Bytes = pending.popLast() {
            guard let value: Bytes = latest.removeValue(forKey: key) else { continue }
            guard let json = try? StoredValue(keys?.open(value, at: key) ?? value).decode() else {
                unreadable.append(key.readable)
                continue
            }
            objects[key] = json
            pending += Self.companion(of: json, at: key).map { [$0] } ?? []
        }
        for (key, value) in latest {
            guard let kind = kindOfLock(at: key), let json = try? StoredValue(value).decode(),
                LeaderLock.isIn(Object(kind: kind, json: json))
            else { continue }
            objects[key] = json
        }
        for (key, value) in latest where part.claim == nil {
            guard let json = try? StoredValue(value).decode() else { continue }
            let home = AnyKind(json).metadata.annotations["meta.helm.sh/release-namespace"]
            if home == part.namespace { objects[key] = json }
        }
    }

    private var rootKey: Bytes {
        guard let claim: String = part.claim else {
            return ResourceKind.namespace.key(namespace: "", name: part.namespace)
        }
        return ResourceKind.persistentVolumeClaim.key(namespace: part.namespace, name: claim)
    }

    /// Nil unless the key is in the namespace, and its kind can record a database's leader.
    private func kindOfLock(at key: Bytes) -> ResourceKind? {
        guard let place = ResourceKind.parse(key: key), place.namespace == part.namespace,
            place.kind == .endpoints || place.kind == .configMap
        else { return nil }
        return place.kind
    }

    private func isInside(_ key: Bytes) -> Bool {
        if key == rootKey { return true }
        guard let place = ResourceKind.parse(key: key) else {
            return part.claim == nil && Self.custom(key)?.namespace == part.namespace
        }
        return place.namespace == part.namespace
            && (part.claim == nil ? place.kind != .event : place.kind == .pod)
    }

    /// Reads `/registry/GROUP/PLURAL/NAMESPACE/NAME`.
    private static func custom(_ key: Bytes) -> (definition: String, namespace: String)? {
        let parts: [String] = key.split(separator: 0x2f).map { String(decoding: $0, as: UTF8.self) }
        return parts.count == 5 && parts[0] == "registry"
            ? ("\(parts[2]).\(parts[1])", parts[3]) : nil
    }

    /// The key of a claim's volume, or of a custom resource's definition.
    private static func companion(of json: JSON, at key: Bytes) -> Bytes? {
        guard ResourceKind.persistentVolumeClaim.prefix().contains(key) else {
            return custom(key).map {
                ResourceKind.customResourceDefinition.key(namespace: "", name: $0.definition)
            }
        }
        let name: String = CoreV1.PersistentVolumeClaim(json).spec.volumeName
        return ResourceKind.persistentVolume.key(namespace: "", name: name)
    }

    /// A namespace that was being deleted has lost objects already, but a claim has its data.
    var hasPart: Bool {
        guard let root: JSON = objects[rootKey] else { return false }
        return part.claim != nil || !Object(kind: .namespace, json: root).isBeingDeleted
    }

    /// As in `ClaimInventory`, for the pods of the namespace.
    var groups: [Set<String>] {
        let pods = objects.filter { ResourceKind.pod.prefix().contains($0.key) }.map(\.value)
        return ClaimInventory(claims: [], volumes: [], pods: pods).groups
    }

    /// The bound claims by name, each with its volume if that is local. Those of a namespace that
    /// were about to end, alone or with their pods, do not count.
    var claims: [(name: String, volume: LocalVolume?, isExcluded: Bool)] {
        objects.compactMap { key, json -> (name: String, volume: LocalVolume?, isExcluded: Bool)? in
            guard ResourceKind.persistentVolumeClaim.prefix().contains(key) else { return nil }
            let claim = Object(kind: .persistentVolumeClaim, json: json)
            guard !CoreV1.PersistentVolumeClaim(json).spec.volumeName.isEmpty,
                part.claim != nil || !claim.isBeingDeleted && claim.controllerOwner?.kind != "Pod"
            else { return nil }
            let volume: JSON? = Self.companion(of: json, at: key).flatMap { objects[$0] }
            return (claim.name, volume.flatMap(LocalVolume.init), ClaimInventory.isExcluded(json))
        }.sorted { $0.name < $1.name }
    }
}
