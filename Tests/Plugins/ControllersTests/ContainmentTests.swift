import Basics
import Controllers
import Documents
import DynamicAdmission
import Glibc
import Host
import Kinds
import Logging
import ObjectCache
import Objects
import Pipeline
import Reconciling
import TestSupport
import Testing

/// Marks each ConfigMap as done, and traps on one that names the current step.
private struct Fragile: Reconciler, ValidatingAdmission {
    let component = "fragile"
    var work: @Sendable () -> Void = {}

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        for map in [change.old, change.new] { precondition(map?.label("trap") != "observe") }
        if change.kind == .configMap { dirty.mark(change.reference) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let map = context.view[key] else { return plan }
        precondition(map.label("trap") != "reconcile")
        work()
        var done = map
        done.setLabel("done", "yes")
        plan.update(map, to: done.json)
        return plan
    }

    func handles(_ request: AdmissionRequest) -> Bool { request.old?.label("trap") == "admit" }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async {
        try? await Task.sleep(for: .milliseconds(1))
        preconditionFailure("after a suspension")
    }

    static func store(trapping step: String) async throws -> MemoryStore {
        let store = MemoryStore()
        let client = StoreClient(store: store)
        try await client.create(.namespace, ["metadata": ["name": "default"]])
        try await client.create(
            .configMap, ["metadata": ["name": "bad", "labels": ["trap": .string(step)]]])
        try await client.create(.configMap, ["metadata": ["name": "good"]])
        return store
    }

    func run(on store: MemoryStore, directory: String?) async {
        var configuration = PluginHost.Configuration(
            plugin: "test", kinds: [.namespace, .configMap])
        configuration.environment.crashDirectory = directory
        var pipeline = WritePipeline.standard(cache: ObjectCache(store: store), log: .silent)
        pipeline.plugins.validators.append(self)
        configuration.environment.pipeline = pipeline
        configuration.leaseSeconds = 1
        await PluginHost(
            store: store, configuration: configuration, seed: 1, reconcilers: { [self] }
        ).run()
    }
}

@Suite(.timeLimit(.minutes(10))) struct ContainmentTests {
    @Test(arguments: ["observe", "reconcile", "admit"])
    func anObjectThatCrashedTwiceIsSkippedUntilItChanges(step: String) async throws {
        let directory = TemporaryDirectory()
        defer { directory.remove() }
        let file = directory.path + "/test.crashes"
        var records = Bytes()
        for _ in 0..<2 {
            let result = await #expect(
                processExitsWith: .failure, observing: [\.standardErrorContent]
            ) { [step = step as String, path = directory.path as String] in
                await Fragile().run(on: try await Fragile.store(trapping: step), directory: path)
            }
            let log = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
            #expect(
                log.contains("fragile crashed while processing /registry/configmaps/default/bad@3"))
            // Each process moved the earlier record to a store that died with it.
            records += try Files.read(file)
        }
        try Files.write(records, to: file)
        let store = try await Fragile.store(trapping: step)
        let client = StoreClient(store: store)
        let first = Task { [path = directory.path] in
            await Fragile().run(on: store, directory: path)
        }
        try await client.until { try await client.get(.configMap, "good")?.label("done") != nil }
        try await client.until { try await !client.all(.event).isEmpty }
        let event = try #require(try await client.all(.event).first).json
        #expect(event["type"] == "Warning" && event["reason"] == "SkippedAfterCrash")
        #expect(event.path("involvedObject", "name") == "bad")
        first.cancel()
        await first.value

        // Another server knows of the crashes only through the store.
        let second = Task { await Fragile().run(on: store, directory: nil) }
        try await client.create(.configMap, ["metadata": ["name": "late"]])
        try await client.until { try await client.get(.configMap, "late")?.label("done") != nil }
        try await client.update(.configMap, "bad") { $0.set(nil, at: "metadata", "labels") }
        try await client.until { try await client.get(.configMap, "bad")?.label("done") != nil }
        second.cancel()
        await second.value
    }

    @Test func leadershipIsRenewedWhileAReconcilerBlocks() async throws {
        let store = try await Fragile.store(trapping: "never")
        let blocker = Fragile {
            while store.state.withLock({ $0.keepAlives }) < 2 { usleep(5000) }
        }
        let host = Task { await blocker.run(on: store, directory: nil) }
        let client = StoreClient(store: store)
        try await client.until { try await client.get(.configMap, "good")?.label("done") != nil }
        host.cancel()
        await host.value
    }

    @Test func aHugeReplicaCountCreatesABoundedNumberOfPods() throws {
        var cluster = TestCluster([ReplicaSetController()])
        cluster.create(
            .node, ["metadata": ["name": "n"], "status": ["allocatable": ["pods": "7"]]], in: "")
        cluster.create(.replicaSet, Samples.replicaSet(replicas: 2_147_483_647))
        cluster.create(.replicaSet, Samples.replicaSet("small"))
        cluster.settle(stepsMax: 50)
        let status = try #require(cluster.get(.replicaSet, "web")).status
        #expect(status["replicas"] == 2007)
        #expect(status["conditions"]?[0]?["type"] == "ReplicaFailure")
        #expect(cluster.view.count(.pod) == 2010)
    }
}
