import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import Testing
import Views

@Suite struct TopologyLabelTests {
    private static let zone = "topology.kubernetes.io/zone"
    private static let region = "topology.kubernetes.io/region"
    private static let on = #"{"format": 1, "values": {"pod-topology-labels": "true"}}"#

    private func prepare(_ fixture: Fixture, settings: String?) async throws {
        let labels = "\(Self.zone): cellar, \(Self.region): home, other: a"
        try await fixture.create(.node, "n", "metadata: {labels: {\(labels)}}")
        guard let settings else { return }
        let key = Bytes("/martlet/settings/hosts".utf8)
        _ = try await fixture.store.commit(
            CommitRequest(mutations: [.put(key: key, value: Bytes(settings.utf8), lease: 0)]))
    }

    private func pod(_ fixture: Fixture, _ name: String, node: String = "") async throws -> Object {
        try await fixture.create(
            .pod, name,
            "metadata: {labels: {app: a, \(Self.zone): own}},"
                + " spec: {containers: [{name: c, image: i}], nodeName: '\(node)'}")
    }

    @Test(arguments: [on, nil, #"{"format": 1, "values": {}}"#, "damaged"])
    func everyWayOntoANodeFollowsTheSetting(settings: String?) async throws {
        try await Fixture.run { fixture in
            try await prepare(fixture, settings: settings)
            let expected =
                settings == Self.on
                ? ["app": "a", Self.zone: "cellar", Self.region: "home"]
                : ["app": "a", Self.zone: "own"]
            let created = try await pod(fixture, "created", node: "n")
            #expect(CoreV1.Pod(created).metadata.labels == expected)

            _ = try await pod(fixture, "bound")
            let result = try await fixture.update(.pod, "bound", .binding) {
                $0.set("n", at: "spec", "nodeName")
            }
            #expect(CoreV1.Pod(try StoredValue(result.value).decode()).metadata.labels == expected)

            let pending = try await pod(fixture, "scheduled")
            var json = pending.json
            json.set("n", at: "spec", "nodeName")
            let session = AdmissionSession(cache: fixture.pipeline.cache, freshness: .current)
            let write = try await fixture.pipeline.admit(
                .replace(pending, with: json), fixture.admin, session, now: .now())
            #expect(CoreV1.Pod(write.object).metadata.labels == expected)
        }
    }

    @Test(arguments: [on, nil])
    func aBindingsLabelsFollowTheSetting(settings: String?) async throws {
        try await Fixture.run { fixture in
            try await prepare(fixture, settings: settings)
            _ = try await pod(fixture, "p")
            let result = try await fixture.update(.pod, "p", .binding) {
                $0.set("n", at: "spec", "nodeName")
                $0.set("b", at: "metadata", "labels", "app")
            }
            let labels = CoreV1.Pod(try StoredValue(result.value).decode()).metadata.labels
            #expect(labels["app"] == (settings == nil ? "a" : "b"))
        }
    }

    @Test func aPodKeepsItsLabelsOnANodeThatIsMissingOrHasNoZone() async throws {
        try await Fixture.run { fixture in
            try await prepare(fixture, settings: Self.on)
            try await fixture.create(.node, "plain")
            for node in ["absent", "plain"] {
                let created = try await pod(fixture, node, node: node)
                #expect(CoreV1.Pod(created).metadata.labels == ["app": "a", Self.zone: "own"])
            }
        }
    }
}
