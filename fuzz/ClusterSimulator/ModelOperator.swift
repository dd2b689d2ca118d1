import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Reconciling
import Sandbox

/// A database's operator in a pod, and users who take back mistakes beside it. The operator knows
/// its term, and an undo must leave that term in its lock, its status, its key and its member.
final class ModelOperator {
    private static let home: String = "operated"
    private static let definition: String = """
        {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
         metadata: {name: databases.model.test},
         spec: {group: model.test, scope: Namespaced, names: {plural: databases, kind: Database},
           versions: [{name: v1, served: true, storage: true, subresources: {status: {}},
             schema: {openAPIV3Schema: {type: object,
               x-kubernetes-preserve-unknown-fields: true}}}]}}
        """

    private let cluster: ClusterSimulation
    private let program: WriteOptions
    private var random: SeededRandom
    private var term: Int = 0
    private var volume: String = ""

    private var sandbox: Sandbox { cluster.sandbox }
    private var leader: JSON { .string("db-\(term)") }

    init(_ cluster: ClusterSimulation) {
        var account = UserInfo.serviceAccount(namespace: Self.home, name: "operator")
        account.extra["authentication.kubernetes.io/pod-name"] = ["operator"]
        (self.cluster, random) = (cluster, SeededRandom(seed: cluster.options.seed))
        program = WriteOptions(user: account, fieldManager: "operator")
    }

    /// Needs a cluster without faults.
    func run() async {
        do {
            let json: JSON = try YAML.parse(Bytes(Self.definition.utf8))
            let definition = Object(kind: .customResourceDefinition, json: json)
            try await put(definition)
            await settle()
            guard let kind = Kinds.find(apiVersion: "model.test/v1", kind: "Database") else {
                return cluster.fail("setup", "the operator's kind is not served")
            }
            try await install(kind)
            for _ in 0..<3 where cluster.violation == nil { try await takeBackMistake(kind) }
            if cluster.violation == nil { try await loseData() }
            // Custom kinds belong to the process, and the next seed must not find this one.
            try await cluster.delete(definition)
            await settle()
        } catch {
            cluster.fail("state", "\((error as? APIError)?.message ?? "\(error)")")
        }
    }

    private func object(_ kind: ResourceKind, _ name: String, spec: JSON? = nil) -> Object {
        Manifests.object(kind, Self.home, name, spec: spec)
    }

    private func stored(_ kind: ResourceKind, _ name: String) -> Object? {
        sandbox.object(kind, Self.home, name)
    }

    private func put(_ object: Object, as options: WriteOptions? = nil) async throws {
        try await sandbox.put(object.json, object.kind, as: options ?? cluster.user)
    }

    private func settle() async { _ = await sandbox.settle(quietSeconds: 6, limitSeconds: 120) }

    private func install(_ kind: ResourceKind) async throws {
        try await put(object(.namespace, Self.home))
        await settle()
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
            "storageClassName": "local-path",
        ]
        let pod: JSON = [
            "restartPolicy": "Never", "containers": [["name": "main", "image": "task:1"]],
            "volumes": [["name": "data", "persistentVolumeClaim": ["claimName": "data"]]],
            "automountServiceAccountToken": false,
        ]
        for new in [
            object(kind, "db"), object(.configMap, "lock"), object(.configMap, "key"),
            object(.configMap, "member-0"), object(.configMap, "settings"),
            object(.persistentVolumeClaim, "data", spec: claim),
            object(.job, "seed", spec: ["template": ["spec": pod]]),
        ] {
            try await put(new)
        }
        try await switchOver(kind)
        for _ in 0..<20 where stored(.job, "seed")?.condition("Complete") == nil { await settle() }
        volume = stored(.persistentVolumeClaim, "data")?.spec["volumeName"]?.stringValue ?? ""
    }

    private func switchOver(_ kind: ResourceKind) async throws {
        _ = try await sandbox.pipeline.delete(
            .configMap, namespace: Self.home, name: "member-\(term)", DeleteOptions(), program)
        term += 1
        try await put(object(.configMap, "member-\(term)"), as: program)
        try await sandbox.edit(object(.configMap, "key"), as: program) {
            $0.json["data"] = ["holder": leader]
        }
        _ = try await sandbox.pipeline.update(
            kind, namespace: Self.home, name: "db", subresource: .status, program
        ) { MergePatch.apply(["status": ["primary": leader]], to: $0.json) }
        // A lock is state even if a person hands it over.
        cluster.beginSession("kubectl annotate")
        let writer: WriteOptions = random.chance(1, in: 3) ? cluster.user : program
        for beat in 0..<3 {
            try await sandbox.edit(object(.configMap, "lock"), as: beat == 0 ? writer : program) {
                $0.setAnnotation("leader", leader.stringValue)
                $0.setAnnotation("renewTime", "\(term).\(beat)")
            }
        }
    }

    private func takeBackMistake(_ kind: ResourceKind) async throws {
        var query: [String: String] = [
            "namespace": Self.home, "to": String(sandbox.store.revision),
        ]
        for _ in 0...random.below(2) { try await switchOver(kind) }
        if random.chance(1, in: 3) { query = ["change": String(sandbox.store.revision + 1)] }
        query["prune"] = String(random.chance(1, in: 2))
        let reach: Int = random.below(3)
        var victims: [Object] = [
            reach == 2 ? object(.namespace, Self.home) : object(.configMap, "settings")
        ]
        if reach == 1 {
            victims += [
                object(kind, "db"), object(.configMap, "lock"), object(.configMap, "key"),
                object(.job, "seed"), object(.persistentVolumeClaim, "data"),
            ]
        }
        cluster.beginSession("kubectl delete")
        for victim in victims { try await cluster.delete(victim) }
        await settle()
        _ = try await cluster.call("rewind", query, asEditor: reach < 2 && random.chance(2, in: 3))
        check(kind)
        await settle()
        check(kind)
        cluster.count("operated")
    }

    private func check(_ kind: ResourceKind) {
        let members: [JSON] = cluster.view.all(.configMap, in: Self.home)
            .filter { $0.name.hasPrefix("member-") }.map { .string($0.name) }
        let facts: [(name: String, found: JSON?, right: JSON)] = [
            ("lock", stored(.configMap, "lock")?.metadata.path("annotations", "leader"), leader),
            ("status", stored(kind, "db")?.status["primary"], leader),
            ("key", stored(.configMap, "key")?.json.path("data", "holder"), leader),
            ("members", .array(members), [.string("member-\(term)")]),
            ("settings", stored(.configMap, "settings")?.metadata["name"], "settings"),
            ("seed's result", stored(.job, "seed")?.condition("Complete")?["status"], "True"),
            ("volume", stored(.persistentVolumeClaim, "data")?.spec["volumeName"], .string(volume)),
        ]
        for (name, found, right) in facts where found != right {
            cluster.fail("state", "after an undo, the \(name): \(found ?? .null), not \(right)")
        }
    }

    /// The volume goes to another tenant, or its node reports that the directory is gone.
    private func loseData() async throws {
        guard let disk: Object = sandbox.object(.persistentVolume, "", volume),
            let node: String = disk.annotation("volume.kubernetes.io/selected-node")
        else { return cluster.fail("state", "the volume \(volume) is gone") }
        let isGiven: Bool = random.chance(1, in: 2)
        try await sandbox.edit(isGiven ? disk : object(.node, node), as: cluster.user) {
            if isGiven { return $0.spec["persistentVolumeReclaimPolicy"] = "Retain" }
            $0.setAnnotation("martlet.io/volume-directories", "")
        }
        let query: [String: String] = [
            "namespace": Self.home, "to": String(sandbox.store.revision),
        ]
        try await cluster.delete(object(.job, "seed"))
        try await cluster.delete(object(.persistentVolumeClaim, "data"))
        await settle()
        if isGiven {
            try await sandbox.edit(disk, as: cluster.user) {
                $0.spec["claimRef"] = ["namespace": "default", "name": "other"]
            }
        }
        let before: Int64 = sandbox.store.revision
        do {
            _ = try await cluster.call("rewind", query, asEditor: true)
            cluster.fail("state", "an undo went on although the claim's data cannot return")
        } catch {
            guard error.message.contains("cannot get its data"), sandbox.store.revision == before
            else { throw error }
        }
    }
}
