import AgentCore
import Basics
import Documents
import DriverClient
import Glibc
import Host
import Kinds
import Objects
import PodRuntime
import Testing
import Volumes

@Suite(.timeLimit(.minutes(2))) struct VolumeTests {
    private let node: DriverFixture
    private let volumes: VolumeDirectory

    init() throws {
        node = try DriverFixture()
        volumes = VolumeDirectory(
            root: node.directory + "/pods/p/volumes", isolation: .unprivileged, hiddenPaths: [])
    }

    private func mode(_ path: String) -> mode_t {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? status.st_mode & 0o7777 : 0
    }

    private func prepare(
        _ pod: Object, _ sources: ConfigSources = ConfigSources(), claims: [String: ClaimedVolume]?
    ) throws(RuntimeError) {
        try volumes.prepare(pod, facts: PodBuilder.facts(pod), sources: sources, claims: claims)
    }

    private func bind(_ name: String, _ source: JSON, claimUID: String? = nil) async {
        var spec: JSON = source
        spec["claimRef"] = ["uid": .string(claimUID ?? name)]
        let metadata: JSON = ["name": .string(name), "namespace": "default", "uid": .string(name)]
        for (kind, spec): (ResourceKind, JSON) in [
            (.persistentVolumeClaim, ["volumeName": .string(name)]), (.persistentVolume, spec),
        ] {
            var json: JSON = ["apiVersion": "v1", "kind": .string(kind.kind), "spec": spec]
            json["metadata"] = kind.isNamespaced ? metadata : ["name": .string(name)]
            _ = await node.host.access.put(Object(kind: kind, json: json))
        }
    }

    @Test func `Claims are followed to their volumes, and nothing is mounted`() async throws {
        await bind("disk", ["csi": ["driver": "d", "volumeHandle": "h"]])
        await bind("host", ["hostPath": ["path": "/srv"]])
        await bind("stolen", ["hostPath": ["path": "/srv"]], claimUID: "another")
        let storage = LocalStorage(
            access: node.host.access, host: node.host.runtime, nodeName: "node-1")
        let resolved: ResolvedVolumes = try await storage.resolve(
            CoreFixture.pod("p", claims: ["disk", "host"]), kubeletRoot: "/k")
        #expect(resolved.mounts.map(\.name) == ["disk"] && resolved.claims["host"]?.path == "/srv")
        #expect(resolved.claims["disk"]?.path == "/k/pods/p/volumes/kubernetes.io~csi/disk/mount")
        for name in ["stolen", "absent"] {
            await #expect(throws: RuntimeError.self) {
                try await storage.resolve(CoreFixture.pod("p", claims: [name]), kubeletRoot: "/k")
            }
        }
    }

    @Test func `An adopted volume is linked where it lies, and never replaced by an empty one`()
        async throws
    {
        let data = node.directory + "/old/storage/pvc_default_old"
        await bind("old", ["local": ["path": .string(data)]])
        try await node.host.access.edit(.persistentVolume, name: "old") {
            $0.metadata["annotations"] = [
                "pv.kubernetes.io/provisioned-by": "martlet.io/local-path",
                "volume.kubernetes.io/selected-node": "node-1", "martlet.io/volume-use": "used",
                "martlet.io/adopted": "true",
            ]
        }
        let storage = LocalStorage(
            access: node.host.access, host: node.host.runtime, nodeName: "node-1")
        let (pod, link) = (CoreFixture.pod("p", claims: ["old"]), storage.directory + "/old")
        await #expect(throws: RuntimeError.self) {
            try await storage.resolve(pod, kubeletRoot: "/k")
        }
        #expect(try !Files.isPresent(link))
        try Files.makeDirectories(data)
        #expect(try await storage.resolve(pod, kubeletRoot: "/k").claims["old"]?.path == link)
        #expect(Files.linkTarget(link) == data)
    }

    @Test func `A volume's node affinity must match a Node that could be read`() async throws {
        let zone: JSON = ["key": "zone", "operator": "In", "values": ["a"]]
        let affinity: JSON = ["required": ["nodeSelectorTerms": [["matchExpressions": [zone]]]]]
        await bind("placed", ["hostPath": ["path": "/srv"], "nodeAffinity": affinity])
        await bind("anywhere", ["hostPath": ["path": "/srv"]])
        let cases: [(String, [String: String]?, Bool)] = [
            ("placed", ["zone": "a"], true), ("placed", ["zone": "b"], false),
            ("placed", nil, false), ("anywhere", nil, true),
        ]
        for (claim, labels, isUsable) in cases {
            var storage = LocalStorage(
                access: node.host.access, host: node.host.runtime, nodeName: "node-1")
            (storage.checksAffinity, storage.nodeLabels) = (true, labels)
            let pod = CoreFixture.pod("p", claims: [claim])
            let resolved = try? await storage.resolve(pod, kubeletRoot: "/k")
            #expect((resolved != nil) == isUsable, "\(claim)")
        }
    }

    /// The root has the group from the start, as it would after a change that was cut short.
    @Test func `OnRootMismatch skips a volume only if its root shows a whole change`() throws {
        let data: String = node.directory + "/data"
        try Files.makeDirectories(data, mode: 0o700)
        try Files.write([], to: data + "/file", mode: 0o600)
        let security: JSON = [
            "fsGroup": .integer(Int64(getgid())), "fsGroupChangePolicy": "OnRootMismatch",
        ]
        let pod: Object = CoreFixture.pod(
            "p", claims: ["data"], more: ["securityContext": security])
        let claims = ["data": ClaimedVolume(path: data, origin: .provisioned)]
        try prepare(pod, claims: claims)
        #expect(mode(data + "/file") == 0o660 && mode(data) == 0o2770)
        try volumes.unlinkClaims()
        Files.setMode(data + "/file", 0o600)
        try prepare(pod, claims: claims)
        #expect(mode(data + "/file") == 0o600)
    }

    @Test func `API data is replaced as a whole, and one bad volume does not freeze the next`()
        throws
    {
        let list: JSON = [
            ["name": "bad", "secret": ["secretName": "absent"]],
            ["name": "good", "configMap": ["name": "settings"]],
        ]
        let pod: Object = PodBuilder.pod("p", more: ["volumes": list])
        for data: JSON in [["a": "1"], ["b": "2"]] {
            let sources = ConfigSources([
                .init(.configMap, "settings"): Object(kind: .configMap, json: ["data": data])
            ])
            #expect(throws: RuntimeError.self) { try prepare(pod, sources, claims: nil) }
        }
        let good: String = volumes.root + "/good"
        #expect(try Files.entries(good).filter { !$0.hasPrefix("..") } == ["b"])
        #expect(try Files.readTextIfPresent(good + "/b") == "2")
    }

    @Test func `An extra mount leads volumes to the user's folder, read-only if it is`() throws {
        let folder: String = node.host.root + "/mine"
        try Files.makeDirectories(folder)
        try Files.write([], to: folder + "/file")
        let volumes = VolumeDirectory(
            root: volumes.root, isolation: .unprivileged, hiddenPaths: [],
            aliases: [
                HostPathAlias("/rw", forMounted: folder, isReadOnly: false),
                HostPathAlias("/ro", forMounted: folder, isReadOnly: true),
            ])
        func lay(_ volume: JSON, claims: [String: ClaimedVolume] = [:]) throws -> String {
            let pod: Object = PodBuilder.pod("p", more: ["volumes": [volume]])
            try volumes.prepare(
                pod, facts: PodBuilder.facts(pod), sources: ConfigSources(), claims: claims)
            return try volumes.source(volume)
        }
        func made(_ path: JSON) -> JSON {
            ["name": "v", "hostPath": ["path": path, "type": "DirectoryOrCreate"]]
        }
        #expect(try lay(made("/rw/new")) == Files.resolved(folder + "/new"))
        #expect(try lay(made("/ro/new")) == Files.resolved(folder + "/new"))
        #expect(throws: RuntimeError.self) { try lay(made("/ro/other")) }
        #expect(!Files.exists(folder + "/other"))
        #expect(volumes.hasReadOnlyAlias(made("/ro/new")))
        #expect(!volumes.hasReadOnlyAlias(made("/rw")) && !volumes.hasReadOnlyAlias(made("/rox")))

        let claim: JSON = ["name": "c", "persistentVolumeClaim": ["claimName": "c"]]
        for (path, isReadOnly) in [("/ro/file", true), ("/rw/file", false)] {
            let claims = ["c": ClaimedVolume(path: path, origin: .hostPath(type: ""))]
            #expect(try lay(claim, claims: claims) == Files.resolved(folder + "/file"))
            #expect(volumes.hasReadOnlyAlias(claim) == isReadOnly)
        }

        // A folder that goes while the cluster runs is not made again.
        Files.remove(folder)
        for path in ["/rw", "/rw/new"] {
            #expect(throws: RuntimeError.self) { try lay(made(.string(path))) }
            let claims = ["c": ClaimedVolume(path: path, origin: .hostPath(type: ""))]
            #expect(throws: RuntimeError.self) { try lay(claim, claims: claims) }
        }
        #expect(!Files.exists(folder))
    }

    @Test func `Only a volume above an extra mount misses it`() {
        let alias = HostPathAlias("/mnt/a", forMounted: "/srv", isReadOnly: false)
        let paths = ["/", "/mnt", "/mnt/a", "/mnt/a/b", "/mn"]
        #expect(paths.filter { alias.isUnseen(from: $0) } == ["/", "/mnt"])
        #expect(!HostPathAlias("/srv", forMounted: "/srv", isReadOnly: false).isUnseen(from: "/"))
    }

    @Test func `A subPath cannot leave its volume`() throws {
        let root: String = node.host.root + "/volume"
        try Files.makeDirectories(root)
        try Files.symbolicLink(root + "/out", to: node.directory)
        for path in ["out", "out/new", "../new"] {
            #expect(throws: RuntimeError.self) { try VolumeTree.open(path, in: root) }
        }
        _ = try VolumeTree.open("a/b", in: root)
        #expect(Files.isDirectory(root + "/a/b") && !Files.exists(node.directory + "/new"))
    }
}
