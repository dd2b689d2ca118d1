import Backup
import Basics
import Documents
import Host
import HostFiles
import Keyspace
import KeyspaceInspection
import Objects
import ReplicaCore
import Restoring
import Store
import TestSupport
import Testing

struct ClusterRecoveryTests {
    private let folder = TemporaryDirectory()
    private var directory: DataDirectory { DataDirectory(folder.path + "/data") }
    private let key = Bytes("/kept".utf8)

    /// A stopped cluster with one key at revision 2, then `more`, one node, and only these
    /// replicas' folders.
    @discardableResult
    private func layOut(replicas: Int, surviving: [Int], more: [(String, Bytes)] = []) throws
        -> ClusterLayout
    {
        try folder.makeDirectory("keyspace")
        let keyspace = try Keyspace.open(directory: folder.path + "/keyspace")
        defer { keyspace.stop() }
        var history = HistoryImport(into: keyspace, compactRevision: 1)
        var revision: Int64 = 1
        for (name, value) in [("/kept", [7])] + more {
            revision += 1
            let put = KeyValue(
                key: Bytes(name.utf8), value: value, createRevision: revision,
                modRevision: revision, version: 1)
            try history.add(HistoryImport.Change(keyValue: put, sub: 0, isDelete: false))
        }
        try history.finish(revision: revision, index: 1, term: 1)
        let snapshot = folder.path + "/snapshot"
        _ = try SnapshotFile.save(keyspace.snapshot(clusterID: 0), to: snapshot)
        let layout = try directory.layOutNew(ClusterShape(replicaCount: replicas))
        for number in surviving {
            try ReplicaSeed.lay(
                snapshot: snapshot, into: directory.replicaPath(number), layout: layout,
                replica: try layout.replica(number))
        }
        try Files.makeDirectories(directory.nodePath("node-1"))
        return layout
    }

    private func makeJoined(_ role: HostRole) throws {
        let address = try #require(IPAddress("192.0.2.1"))
        let host = HostSettings(HostIdentity(name: "node-1", role: role, address: address))
        try directory.updateSettings { $0.member = host }
    }

    private func checkReplicas(of layout: ClusterLayout) throws {
        for replica in layout.replicas {
            let place = ReplicaDirectory(directory.replicaPath(replica.number))
            #expect(try place.readIdentity()?.clusterID == layout.clusterID)
            var values: [Bytes] = []
            _ = try KeyspaceInspector(directory: place.keyspace)
                .values(.key(key), revision: 0) { values.append($0.value) }.get()
            #expect(values == [[7]])
        }
    }

    @Test func theClusterGetsANewIDAndItsNodesKeepTheirs() throws {
        let old = try layOut(replicas: 3, surviving: [2])
        let outcome = try ClusterRecovery(dataDir: directory.path).run()
        let new = try directory.load().layout
        #expect((outcome.survivor, outcome.revision, new.replicas.count) == (2, 1_000_000_002, 3))
        #expect(new.clusterID != old.clusterID && new.isBootstrapped && new.isRestored)
        try checkReplicas(of: new)
        #expect(try Files.entries(outcome.aside) == ["cluster.json", "replica-2"])
        #expect(try RuntimeIdentity.of("node-1", in: directory, new) == hexadecimal(old.clusterID))

        var again = ClusterRecovery(dataDir: directory.path)
        again.replica = 1
        #expect(try again.run().aside == outcome.aside + "-2")
        #expect(
            try RuntimeIdentity.of("node-1", in: directory, try directory.load().layout)
                == hexadecimal(old.clusterID))
    }

    @Test func aRecoveredCopyDoesNotClaimTheSandboxesOfTheOriginal() throws {
        let old = try layOut(replicas: 3, surviving: [2])
        try RuntimeIdentity.keep(in: directory, old)
        let copy = DataDirectory(folder.path + "/copy")
        _ = try HostProgram.runBlocking("cp", ["-a", directory.path, copy.path])
        let new = try ClusterRecovery(dataDir: copy.path).run().layout
        #expect(try RuntimeIdentity.of("node-1", in: copy, new) == hexadecimal(new.clusterID))
    }

    @Test(arguments: ["", "{}", #"{"format":2,"id":"0000000000000001","directory":"/"}"#])
    func anUnreadableIDIsNotTakenForAMissingOne(text: String) throws {
        let old = try layOut(replicas: 3, surviving: [2])
        try Files.write(Bytes(text.utf8), to: directory.nodePath("node-1") + "/runtime-id.json")
        #expect(throws: HostError.self) { try RuntimeIdentity.of("node-1", in: directory, old) }
        #expect(throws: HostError.self) { try ClusterRecovery(dataDir: directory.path).run() }
        #expect(try directory.load().layout == old)
    }

    @Test(arguments: [[], [1, 3]])
    func nothingChangesWithoutASurvivorOrWithAMajority(surviving: [Int]) throws {
        let old = try layOut(replicas: 3, surviving: surviving)
        #expect(throws: HostError.self) { try ClusterRecovery(dataDir: directory.path).run() }
        #expect(try directory.load().layout == old)
        #expect(try !Files.isPresent(directory.path + "/before-recover"))
    }

    /// A file in the place of a new replica stops the exchange after the old ones have moved.
    @Test(arguments: [4, 5])
    func anInterruptedRecoveryBlocksTheStartAndCanBeRepeated(blocked: Int) throws {
        let old = try layOut(replicas: 3, surviving: [2])
        try Files.makeDirectories(directory.path + "/snapshots")
        try Files.write([], to: directory.replicaPath(blocked))
        var recovery = ClusterRecovery(dataDir: directory.path)
        recovery.replicas = 5
        #expect(throws: FileError.self) { try recovery.run() }
        #expect(throws: HostError.self) { try ReplicaExchange(directory).requireFinished() }
        Files.remove(directory.replicaPath(blocked))
        let outcome = try recovery.run()
        try ReplicaExchange(directory).requireFinished()
        try checkReplicas(of: try directory.load().layout)
        #expect(try Files.entries(outcome.aside) == ["cluster.json", "replica-2", "snapshots"])
        let kept = try ReplicaDirectory(outcome.aside + "/replica-2").readIdentity()
        #expect(kept?.clusterID == old.clusterID)
    }

    @Test(arguments: [(0, 1_000_000_002), (5, 7)] as [(Int64, Int64)])
    func aJoinedServerSkipsTheRevisionsThatAgentsMayHaveSeen(bump: Int64, revision: Int64) throws {
        try layOut(replicas: 1, surviving: [1])
        try makeJoined(.server)
        var recovery = ClusterRecovery(dataDir: directory.path)
        recovery.bumpRevision = bump
        #expect(try recovery.run().revision == revision)
    }

    @Test(arguments: [true, false], [0, 1_000] as [Int64])
    func joinTokensEndUnlessTheKeysAreTheUsers(isKubernetes: Bool, bump: Int64) throws {
        let object = StoredValue.encode(["metadata": ["name": "default"]])
        let tokens = ["/martlet/tokens/1", "/registry/secrets/kube-system/bootstrap-token-abcdef"]
        let others = [
            "/registry/namespaces/default", "/registry/secrets/default/bootstrap-token-abcdef",
            "/registry/secrets/kube-system/other",
        ]
        let value = isKubernetes ? object : Bytes("k8s\0".utf8)
        try layOut(replicas: 3, surviving: [2], more: (tokens + others).map { ($0, value) })
        var recovery = ClusterRecovery(dataDir: directory.path)
        recovery.bumpRevision = bump
        #expect(try recovery.run().revision == 7 + max(bump, isKubernetes ? 1 : 0))
        var keys: Set<String> = []
        _ = try KeyspaceInspector(directory: ReplicaDirectory(directory.replicaPath(3)).keyspace)
            .values(.all, revision: 0) { keys.insert(String(decoding: $0.key, as: UTF8.self)) }
            .get()
        #expect(keys == Set(["/kept"] + others + (isKubernetes ? [] : tokens)))
    }

    @Test func aWitnessBecomesAServer() throws {
        try layOut(replicas: 1, surviving: [1])
        try makeJoined(.server)
        var host = try #require(try directory.load().joined)
        host.identity.isWitness = true
        let flags = RememberedFlags(flags: ["--witness", "--archive"])
        try directory.updateSettings { ($0.member, $0.settings) = (host, flags) }
        _ = try ClusterRecovery(dataDir: directory.path).run()
        host = try #require(try directory.load().joined)
        #expect(host.ownServer != nil && host.identity.podCIDR == IPNetwork("10.244.1.0/24"))
        #expect(try directory.load().remembered.flags == ["--archive"])
    }

    @Test func anAgentHasNothingToRecover() throws {
        try layOut(replicas: 1, surviving: [])
        try makeJoined(.agent)
        let error = #expect(throws: HostError.self) {
            try ClusterRecovery(dataDir: directory.path).run()
        }
        #expect(error?.message.contains("belongs to an agent") == true)
    }
}
