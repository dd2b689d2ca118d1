import AgentCore
import Basics
import Documents
import DriverClient
import Host
import Kinds
import Logging
import Objects
import PodRuntime
import Testing
import Volumes

struct VolumePurgeTests {
    private let node: DriverFixture
    private let storage: LocalStorage
    private let reclaimer: VolumeReclaimer

    init() async throws {
        node = try DriverFixture()
        storage = LocalStorage(
            access: node.host.access, host: node.host.runtime, nodeName: "node-1")
        reclaimer = VolumeReclaimer(storage, retentionSeconds: 86_400, log: Logger(label: "test"))
        let json: JSON = ["apiVersion": "v1", "kind": "Node", "metadata": ["name": "node-1"]]
        _ = await node.host.access.put(Object(kind: .node, json: json))
    }

    private func fill(_ directory: String) throws {
        try Files.makeDirectories(directory)
        try Files.write(Bytes(repeating: 7, count: 8_192), to: directory + "/rows")
    }

    private func trash(_ name: String, at seconds: Int64) throws {
        try fill("\(storage.directory)/\(name)")
        try VolumeTrash(path: storage.directory + "/.trash").add(
            "\(storage.directory)/\(name)", at: seconds, claim: "shop/" + name, isExpendable: false)
    }

    /// A provisioned volume that has been used, and its claim of the same name.
    private func provision(
        _ name: String, _ phase: JSON, policy: JSON = "Delete", in folder: String? = nil
    ) async {
        let annotations: JSON = [
            "pv.kubernetes.io/provisioned-by": "martlet.io/local-path",
            "volume.kubernetes.io/selected-node": "node-1", "martlet.io/volume-use": "used",
        ]
        let spec: JSON = [
            "local": ["path": .string("\(folder ?? storage.directory)/\(name)")],
            "claimRef": ["uid": .string(name)], "persistentVolumeReclaimPolicy": policy,
        ]
        let volume: JSON = [
            "apiVersion": "v1", "kind": "PersistentVolume", "spec": spec,
            "status": ["phase": phase],
            "metadata": ["name": .string(name), "annotations": annotations],
        ]
        let claim: JSON = [
            "apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "metadata": ["name": .string(name), "namespace": "default", "uid": .string(name)],
            "spec": ["volumeName": .string(name)],
        ]
        _ = await node.host.access.put(Object(kind: .persistentVolume, json: volume))
        _ = await node.host.access.put(Object(kind: .persistentVolumeClaim, json: claim))
    }

    @Test func `A purge removes every copy of one volume, and tells the servers`() async throws {
        for (name, seconds): (String, Int64) in [("a", 9), ("b", 9), ("a", 10)] {
            try trash(name, at: seconds)
        }
        let before = try await reclaimer.deletedVolumes()
        #expect(before.map(\.claim) == ["shop/a", "shop/b", "shop/a"])
        #expect(
            before.map(\.deletedSeconds) == [9, 9, 10] && before.allSatisfy { $0.bytes >= 8_192 })
        try await reclaimer.purge("a")
        #expect(try await reclaimer.deletedVolumes() == [before[1]])
        #expect(try Files.entries(storage.directory + "/.trash/removing") == [])
        let report = try await node.host.access.require(.node, namespace: "", name: "node-1")
        let sum = String(CRC32C.checksum(Bytes("b".utf8)), radix: 16)
        #expect(report.annotation("martlet.io/volume-directories") == sum)
    }

    @Test func `A purge spares a volume that is bound, retained or just back`() async throws {
        try fill(storage.directory + "/bound")
        try fill(storage.directory + "/retained")
        try trash("undone", at: 9)
        await provision("bound", "Bound")
        await provision("retained", "Released", policy: "Retain")
        await provision("undone", "Available")
        for name in ["undone", "bound", "retained"] {
            await #expect(throws: RuntimeError.self) { try await reclaimer.purge(name) }
            #expect(Files.exists("\(storage.directory)/\(name)/rows"))
        }
    }

    @Test func `A purge reaches a released volume that has not got to the trash`() async throws {
        try fill(storage.directory + "/released")
        await provision("released", "Released")
        try await reclaimer.purge("released")
        #expect(!Files.exists(storage.directory + "/released"))
    }

    @Test func `A volume in another data directory is lost to this node`() async throws {
        let other: String = node.directory + "/old/storage"
        try fill(other + "/data")
        await provision("data", "Bound", in: other)
        let error = await #expect(throws: RuntimeError.self) {
            try await storage.resolve(CoreFixture.pod("p", claims: ["data"]), kubeletRoot: "/k")
        }
        #expect(error?.message.contains("has lost its directory") == true)
    }
}
