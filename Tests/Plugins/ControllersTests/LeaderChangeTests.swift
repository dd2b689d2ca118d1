import Basics
import Controllers
import Documents
import Glibc
import Kinds
import Objects
import Reconciling
import Scheduler
import Store
import Testing
import Views

/// Runs competing controller and scheduler hosts on one store while users change workloads, and
/// then checks every revision of the history. A deposed leader keeps running until its fence fails.
///
/// MARTLET_TEST_SEED selects the actions. The interleaving of the hosts is not reproducible.
@Suite(.timeLimit(.minutes(10))) struct LeaderChangeTests {
    private static let seed: UInt64 =
        unsafe getenv("MARTLET_TEST_SEED").flatMap { UInt64(unsafe String(cString: $0)) } ?? 1
    private static let nodes = ["node-1", "node-2", "node-3"]
    /// Each pod except the daemons requests one CPU.
    private static let nodeCPUs = 4
    private static let podQuota = 17

    private let store = MemoryStore()
    private var client: StoreClient { StoreClient(store: store) }

    @Test func invariantsHoldAtEveryRevision() async throws {
        var random = SeededRandom(seed: Self.seed)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for node in Self.nodes {
                try await client.createNode(node, cpu: String(Self.nodeCPUs))
                group.addTask { try? await client.runKubelet(node: node) }
            }
            for _ in 0..<3 {
                group.addTask { await ControllerService(store: store).run() }
                group.addTask { await SchedulerService(store: store).run() }
            }
            try await createWorkloads()
            for round in 0..<24 {
                try await act(round, &random)
                if round % 3 == 0 { try await depose(round % 2 == 0 ? "controllers" : "scheduler") }
                try await awaitControllers(round)
            }
            try await scale(.replicaSet, "filler", to: 20)
            try await client.until { try await client.all(.pod).count >= Self.podQuota }
            try await scale(.replicaSet, "filler", to: 0)
            try await scale(.statefulSet, "db", to: 3)
            try await client.until(hasConverged)
            group.cancelAll()
        }
        try replay()
    }

    private func createWorkloads() async throws {
        try await client.until { try await client.get(.serviceAccount, "default") != nil }
        let hard: JSON = ["pods": .string(String(Self.podQuota))]
        try await client.create(
            .resourceQuota, ["metadata": ["name": "q"], "spec": ["hard": hard]])
        try await client.until { try await client.get(.resourceQuota, "q")?.status["used"] != nil }
        let rolling = Samples.rolling(surge: 1, unavailable: 1)
        let workloads: [(ResourceKind, JSON)] = [
            (.deployment, Samples.deployment(replicas: 4, spec: rolling)),
            (.statefulSet, Samples.deployment("db", spec: ["podManagementPolicy": "Parallel"])),
            (.replicaSet, Samples.replicaSet("filler", replicas: 5)),
        ]
        try await client.create(.daemonSet, Samples.daemonSet("agent"))
        for (kind, json) in workloads {
            var workload = AppsV1.ReplicaSet(json)
            workload.spec.template.spec.containers[0].resources.requests["cpu"] = "1"
            try await client.create(kind, workload.json)
        }
        try await client.until {
            try await client.all(.pod).count { $0.status["phase"] == "Running" } == 15
        }
    }

    private func act(_ round: Int, _ random: inout SeededRandom) async throws {
        let rolled: [(ResourceKind, String)] = [
            (.deployment, "web"), (.statefulSet, "db"), (.daemonSet, "agent"),
        ]
        switch random.below(4) {
        case 0: try await scale(.replicaSet, "filler", to: random.below(12))
        case 1: try await scale(.statefulSet, "db", to: random.below(6))
        case 2:
            guard let pod = try await client.all(.pod).randomElement(using: &random) else { return }
            try await client.delete(.pod, pod.name)
        default:
            let (kind, name) = rolled[random.below(rolled.count)]
            try await client.update(kind, name) {
                $0.set(.string("r\(round)"), at: "spec", "template", "metadata", "labels", "round")
            }
        }
    }

    private func scale(_ kind: ResourceKind, _ name: String, to count: Int) async throws {
        try await client.update(kind, name) {
            $0.set(.integer(Int64(count)), at: "spec", "replicas")
        }
    }

    private func depose(_ plugin: String) async throws {
        let request = RangeRequest(.key(Bytes("/martlet/leaders/\(plugin)".utf8)))
        try await client.until {
            guard let seat = try await store.range(request).keyValues.first else { return false }
            _ = try await store.leaseRevoke(id: seat.lease)
            return true
        }
    }

    /// Returns once a leader has committed again, usually in the middle of a rollout.
    private func awaitControllers(_ round: Int) async throws {
        let name = "round-\(round)"
        try await client.create(.namespace, ["metadata": ["name": .string(name)]])
        try await client.until { try await client.get(.serviceAccount, "default", in: name) != nil }
    }

    private func hasConverged() async throws -> Bool {
        let pods = try await client.all(.pod)
        let web = try await client.get(.deployment, "web")?.status["updatedReplicas"]
        let db = try await client.get(.statefulSet, "db")?.status["updatedReplicas"]
        let agent = try await client.get(.daemonSet, "agent")?.status["updatedNumberScheduled"]
        guard web == 4, db == 3, agent == 3, pods.count == 10 else { return false }
        return pods.allSatisfy { $0.status["phase"] == "Running" }
    }

    private func replay() throws {
        var view = ClusterView(kinds: [.pod, .replicaSet])
        for event in store.state.withLock({ $0.engine.history }).flatMap(\.events) {
            let batch = WatchBatch(events: [event], revision: event.keyValue.modRevision)
            guard let change = view.apply(batch).first else { continue }
            let place: Comment = "seed \(Self.seed), revision \(batch.revision)"
            if let old = change.old, let new = change.new {
                try #require(old.uid == new.uid, place)
            }
            let pods = view.all(.pod)
            try #require(pods.count <= Self.podQuota, place)
            for node in Self.nodes {
                let bound = view.pods(onNode: node)
                let daemons = bound.count { $0.label("app") == "agent" }
                try #require(daemons <= 1 && bound.count - daemons <= Self.nodeCPUs, place)
            }
            let ordinals = pods.compactMap { $0.label("apps.kubernetes.io/pod-index") }
            try #require(Set(ordinals).count == ordinals.count, place)
            let surging = pods.count { $0.label("app") == "web" && !$0.isBeingDeleted }
            try #require(surging <= 5, place)
        }
    }
}
