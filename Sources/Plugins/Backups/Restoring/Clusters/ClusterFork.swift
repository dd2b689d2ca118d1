import Backup
package import Basics
import Documents
import Encryption
import Host
package import HostFiles
import Keyspace
import KeyspaceInspection
import Kinds
import Objects
import Store
import Supervisor
import Views

/// Lays out a cluster of simulated nodes with another cluster's objects, new keys, and no way to
/// call that cluster's webhooks or aggregated APIs.
package struct ClusterFork {
    package typealias Stored = (key: Bytes, value: Bytes)

    private var place: NewClusterPlace
    private let nodeAnnotation: String
    private let secretsKey: String = SecretKeys.generate()
    private var omitted: [String: Int] = [:]
    private var count: Int = 0
    /// The number of values that `run` has left out because it could not read them.
    package private(set) var unreadableCount: Int = 0

    /// `path` must be absent or empty. `nodeAnnotation` marks the Nodes that are to be simulated.
    package init(into path: String, nodeAnnotation: String) throws {
        place = try NewClusterPlace(path)
        self.nodeAnnotation = nodeAnnotation
    }

    /// `read` gives the objects, and may use an empty folder. Returns the lines of a report. After
    /// an error, nothing is left.
    package mutating func run(_ read: (_ scratch: String) throws -> [Stored]) throws -> [String] {
        place.finish = { [secretsKey] directory in
            try directory.updateSettings { $0.runtime = RuntimeSettings(kind: .simulated) }
            try Files.ensureDirectory(directory.pkiPath, mode: 0o700)
            try Files.save(
                directory.pkiPath + "/secrets.keys", text: secretsKey + "\n", mode: 0o600)
            _ = try StoredCluster.adopt(seeded: directory)
            var layout: ClusterLayout = try directory.load().layout
            (layout.nodes, layout.isStoreOnly) = ([], false)
            try directory.write(layout)
        }
        let target: NewClusterPlace = place
        try target.lay(replicas: 1) { scratch in
            (try snapshot(of: try read(scratch), in: scratch), ())
        }
        return omitted.sorted { $0.key < $1.key }.map { "left out: \($0.key) (\($0.value))" }
            + ["forked \(counted(count, "object"))"]
    }

    /// The objects in a backup or a snapshot.
    package static func objects(in request: RestoreRequest, scratch: String) throws -> [Stored] {
        let staging = DataDirectory(scratch + "/unpacked")
        var restore: Restore
        switch try RestoreSource(request, scratch: scratch).resolve(for: nil) {
        case .snapshots(let found): restore = found
        case .backup(let chosen):
            let saved: String = scratch + "/backup.snapshot"
            try BackupUnpacker(staging: staging, scratch: scratch).run(
                try BackupReader(chosen.path), snapshot: saved)
            restore = Restore(source: saved, archives: [], goal: .snapshot)
        }
        restore.bumpRevision = 1
        try restore.prepare(scratch: scratch).requireGoal()
        let keys = try Files.readTextIfPresent(staging.pkiPath + "/secrets.keys").map {
            try SecretKeys(file: $0)
        }
        var objects: [Stored] = []
        _ = try KeyspaceInspector(directory: scratch + "/keyspace")
            .values(.prefix(Bytes("/registry/".utf8)), revision: 0) {
                objects.append(($0.key, keys?.open($0.value, at: $0.key) ?? $0.value))
            }.get()
        return objects
    }

    private mutating func snapshot(of objects: [Stored], in scratch: String) throws -> String {
        try Files.ensureDirectory(scratch + "/fork", mode: 0o700)
        let keyspace = try Keyspace.open(directory: scratch + "/fork")
        defer { keyspace.stop() }
        let keys = try SecretKeys(file: secretsKey)
        var history = HistoryImport(into: keyspace, compactRevision: 1)
        for (key, stored) in objects {
            guard var value: Bytes = copy(stored, at: key) else { continue }
            if ResourceKind.secret.prefix().contains(key) {
                guard let sealed: Bytes = keys.seal(value, at: key) else {
                    throw HostError("cannot encrypt \(key.readable)")
                }
                value = sealed
            }
            count += 1
            let revision = Int64(count + 1)
            let put = KeyValue(
                key: key, value: value, createRevision: revision, modRevision: revision, version: 1)
            try history.add(HistoryImport.Change(keyValue: put, sub: 0, isDelete: false))
        }
        guard count > 0 else { throw HostError("there are no Kubernetes objects to fork") }
        try history.finish(revision: Int64(count + 1), index: 1, term: 1)
        let path: String = scratch + "/fork.snapshot"
        _ = try SnapshotFile.save(
            keyspace.snapshot(clusterID: 0, createdMilliseconds: WallTime.nowMilliseconds()),
            to: path)
        return path
    }

    /// Nil for an object that is left out.
    private mutating func copy(_ value: Bytes, at key: Bytes) -> Bytes? {
        func omit(_ what: String) -> Bytes? {
            omitted[what, default: 0] += 1
            return nil
        }
        guard var json = try? StoredValue(value).decode() else {
            unreadableCount += 1
            return omit("values that cannot be read, such as Secrets without their key")
        }
        switch ResourceKind.parse(key: key)?.kind {
        case .event?: return nil
        case .mutatingWebhookConfiguration?, .validatingWebhookConfiguration?:
            return omit("admission webhook configurations")
        case .apiService? where APIRegistrationV1.APIService(json).spec.service.exists:
            return omit("aggregated APIs")
        case .customResourceDefinition?
        where APIExtensionsV1.CustomResourceDefinition(json).spec.conversion.strategy == "Webhook":
            _ = omit("conversion webhooks")
            json.set(["strategy": "None"], at: "spec", "conversion")
        case .secret? where CoreV1.Secret(json).type == "bootstrap.kubernetes.io/token":
            return omit("bootstrap tokens")
        // The token controller signs a new one.
        case .secret? where CoreV1.Secret(json).type == "kubernetes.io/service-account-token":
            json["data"] = nil
        case .node?:
            let isReady: Bool = CoreV1.Node(json).status.conditions.contains {
                $0.type == "Ready" && $0.status == "True"
            }
            json.set(isReady ? "true" : nil, at: "metadata", "annotations", nodeAnnotation)
            // A simulated node would not keep this up to date.
            json.set(nil, at: "metadata", "annotations", "martlet.io/volume-directories")
            // Nothing may lead the API server to a real kubelet.
            json.set(nil, at: "status", "daemonEndpoints")
        default: return value
        }
        return StoredValue.encode(json)
    }
}
