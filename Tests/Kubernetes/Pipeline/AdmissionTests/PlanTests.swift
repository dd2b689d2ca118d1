import Basics
import Controllers
import Documents
import Kinds
import Objects
import Reconciling
import TestSupport
import Testing

extension Fixture {
    /// Runs reconcilers in a host while `body` runs.
    func hosting(_ reconcilers: [any Reconciler], _ body: () async throws -> Void) async throws {
        let host = Task {
            let configuration = PluginHost.Configuration(plugin: "test", kinds: Kinds.all)
            await PluginHost(store: store, configuration: configuration, seed: 1) { reconcilers }
                .run()
        }
        defer { host.cancel() }
        try await body()
        host.cancel()
        await host.value
    }
}

@Suite(.timeLimit(.minutes(2)))
struct PlanTests {
    /// For each ConfigMap, creates `count` Secrets in one plan, and then marks it as done.
    private struct Fan: Reconciler {
        let component = "fan"
        let count: Int

        func observe(
            _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
        ) {
            if change.kind == .configMap { dirty.mark(change.reference) }
        }

        func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
            var plan = Plan()
            guard let map = context.view[key] else { return plan }
            var names: [String] = (0..<count).map { "\(map.name)-\($0)" }
            if map.name == "bad" { names.insert("Not A Name", at: 1) }
            for name in names where context.view.object(.secret, "ns", name) == nil {
                let metadata: JSON = ["name": .string(name), "namespace": "ns"]
                plan.create(Object(kind: .secret, json: ["metadata": metadata]))
            }
            var done: Object = map
            done.setLabel("done", "true")
            plan.update(map, to: done.json)
            return plan
        }
    }

    @Test func aRejectedObjectDoesNotFailItsNeighbours() async throws {
        try await Fixture.run { f in
            try await f.create(.configMap, "bad")
            try await f.create(.configMap, "good")
            try await f.hosting([Fan(count: 2)]) {
                try await eventually { try await f.all(.secret).count == 4 }
            }
            #expect(try await f.all(.configMap).map { $0.label("done") } == [nil, "true"])
            #expect(try await f.all(.event).first?.json["reason"] == "FailedCreate")
        }
    }

    @Test func anOversizedPlanIsCommittedInParts() async throws {
        try await Fixture.run { f in
            try await f.create(.configMap, "big")
            try await f.hosting([Fan(count: 2010)]) {
                try await eventually { try await f.get(.configMap, "big").label("done") != nil }
            }
            let done: Int64 = try await f.get(.configMap, "big").revision
            #expect(try await f.all(.secret).count { $0.revision < done } == 2010)
        }
    }

    @Test func aReplicaSetReportsWhatAdmissionRejected() async throws {
        try await Fixture.run { f in
            try await f.create(.priorityClass, "high", "value: 5, globalDefault: true")
            try await f.create(.resourceQuota, "q", "spec: {hard: {pods: 2}}")
            try await f.create(
                .replicaSet, "web",
                """
                spec: {replicas: 5, selector: {matchLabels: {a: b}}, template:
                  {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}}
                """)
            try await f.hosting([ReplicaSetController()]) {
                try await eventually {
                    try await f.get(.replicaSet, "web").status["conditions"] != nil
                }
                let status: JSON = try await f.get(.replicaSet, "web").status
                try #require(status["replicas"] == 2, "\(status)")
                #expect(status["conditions"]?[0]?["type"] == "ReplicaFailure")
                #expect(try await f.all(.pod).map { $0.spec["priority"]?.intValue } == [5, 5])
                let reasons = try await f.all(.event).compactMap { $0.json["reason"]?.stringValue }
                #expect(reasons.count { $0 == "SuccessfulCreate" } == 2)
                #expect(reasons.contains("FailedCreate"))
                try await f.delete(.resourceQuota, "q")
                try await eventually { try await f.all(.pod).count == 5 }
            }
        }
    }
}
