import AgentCore
import Basics
import CSI
import Documents
import DriverClient
import HTTP
import Host
import Kinds
import Objects
import PodRuntime
import Store
import Testing
import Views

/// What a CSI driver is told for each call of the core.
@Suite(.timeLimit(.minutes(2))) struct CSITests {
    private let node: DriverFixture
    private let volumes: ExternalVolumes
    private let mount: CSIMount

    init() async throws {
        node = try DriverFixture()
        volumes = try ExternalVolumes(node.host) { _, audience, _ in
            ("token for " + audience, WallTime(seconds: 0))
        } onUpkeepDue: { _ in
        }
        let methods: [String] = [
            "GetInfo", "GetCapabilities", "StageVolume", "PublishVolume", "UnpublishVolume",
            "UnstageVolume",
        ]
        try await node.serve(methods.map { "/csi.v1.Node/Node" + $0 })
        node.answer("NodeGetInfo", with: DriverNodeInfo.with { $0.nodeID = "id-1" })
        node.answer(
            "NodeGetCapabilities",
            with: DriverNodeCapabilities.with { $0.capabilities = [.with { $0.rpc.value = 1 }] })
        try await volumes.drivers.register(node.driver("CSI driver", versions: ["1.0.0"]))
        let pod: Object = CoreFixture.pod("p", claims: ["data"])
        let spec: JSON = [
            "accessModes": ["ReadWriteOnce"], "mountOptions": ["noatime"],
            "csi": [
                "driver": "disk.example", "volumeHandle": "disk-1", "fsType": "ext4",
                "volumeAttributes": ["csi.storage.k8s.io/pod.name": "forged"],
            ],
        ]
        let use = VolumeUse(
            CoreV1.Pod(pod).spec.volumes[0], of: pod,
            claim: Object(kind: .persistentVolumeClaim, json: ["metadata": ["name": "data"]]),
            bound: Object(
                kind: .persistentVolume, json: ["metadata": ["name": "pv"], "spec": spec]))
        mount = try #require(CSIMount(use))
    }

    private func put(_ kind: ResourceKind, _ name: String, _ members: JSON) async {
        var json: JSON = members
        (json["apiVersion"], json["kind"]) = (.string(kind.apiVersion), .string(kind.kind))
        json["metadata"] = ["name": .string(name)]
        _ = await node.host.access.put(Object(kind: kind, json: json))
    }

    private func call(_ call: DriverCall, access: ObjectAccess? = nil) async throws(DriverFailure)
        -> DriverAnswer
    {
        let request = DriverRequest(subject: "", pod: "p", call: call, attachment: ["lun": "7"])
        return try await volumes.perform(
            request, access: access ?? node.host.access, isObsolete: Watched(false)
        ).get()
    }

    @Test func `Staging and publishing name the kubelet's paths and the real pod`() async throws {
        let settings: JSON = ["podInfoOnMount": true, "tokenRequests": [["audience": "vault"]]]
        await put(.csiDriver, "disk.example", ["spec": settings])
        guard case .driver(stages: true, attaches: true) = try await call(.describeDriver(mount))
        else { return _ = Issue.record("the driver stages and attaches") }
        _ = try await call(.stage(mount))
        _ = try await call(.publish(mount, staging: mount.staging))
        let staged: DriverStageRequest = try node.request(of: "NodeStageVolume")
        let published: DriverPublishRequest = try node.request(of: "NodePublishVolume")
        #expect(staged.volumeID == "disk-1" && staged.publishContext == ["lun": "7"])
        #expect(
            Files.isDirectory(staged.stagingPath) && published.stagingPath == staged.stagingPath)
        #expect(
            published.targetPath == node.host.root + "/pods/p/volumes/kubernetes.io~csi/pv/mount")
        #expect(published.capability.mount.flags == ["noatime"])
        #expect(published.volumeContext["csi.storage.k8s.io/pod.name"] == "p")
        let tokens: String? = published.volumeContext["csi.storage.k8s.io/serviceAccount.tokens"]
        #expect(tokens?.contains("token for vault") == true)
        await node.stop()
    }

    @Test func `A publication that left nothing behind is a failure`() async {
        let failure = await #expect(throws: DriverFailure.self) { try await call(.settle(mount)) }
        #expect(failure?.message.hasSuffix("is missing or a symbolic link") == true)
        await node.stop()
    }

    @Test func `A refusal says that nothing is mounted`() async {
        node.fail("NodeStageVolume", .permissionDenied)
        let failure = await #expect(throws: DriverFailure.self) { try await call(.stage(mount)) }
        #expect(failure?.kind == .refused && failure?.isUnmounted == true)
        await node.stop()
    }

    @Test func `A volume is reported in use first, and a saved attachment does not count`()
        async throws
    {
        await put(.node, "node-1", ["status": [:]])
        let name: String = mount.identity.attachmentName(node: "node-1")
        await put(.volumeAttachment, name, ["status": ["attached": true]])
        var entry = Publication(volume: mount.identity)
        entry.isAttached = true
        _ = try await call(.saveMount(entry, path: mount.target, owner: "p"))
        let known = SavedPods(directory: node.directory + "/last-known")
        known.track("p")
        let access: ObjectAccess = node.host.access.remembering(in: known, for: "p")
        _ = try await call(.awaitAttachment(mount, trustsSaved: false), access: access)
        let stored = try await node.host.access.require(.node, namespace: "", name: "node-1")
        #expect(stored.status["volumesInUse"] == ["kubernetes.io/csi/disk.example^disk-1"])
        node.store.state.withLock { $0.outage = .failing(StoreError(.unavailable, "down")) }
        await #expect(throws: DriverFailure.self) {
            try await call(.awaitAttachment(mount, trustsSaved: false), access: access)
        }
        _ = try await call(.awaitAttachment(mount, trustsSaved: true), access: access)
        await node.stop()
    }

    @Test func `Removing a mount's folders never reaches its data`() async throws {
        let target: String = node.host.root + "/" + mount.target
        try Files.makeDirectories(target)
        try Files.write([1], to: target + "/data")
        _ = try await call(.removeFolders(path: mount.target))
        #expect(try Files.read(target + "/data") == [1])
        Files.remove(target + "/data")
        _ = try await call(.removeFolders(path: mount.target))
        #expect(try Files.entries(node.host.root + "/pods").isEmpty)
        await node.stop()
    }
}
