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

    private func prepare(_ fixture: Fixture) async throws {
        let labels = "\(Self.zone): cellar, \(Self.region): home, other: a"
        try await fixture.create(.node, "n", "metadata: {labels: {\(labels)}}")
    }

    private func pod(_ fixture: Fixture, _ name: String, node: String = "") async throws -> Object {
        try await fixture.create(
            .pod, name,
            "metadata: {labels: {app: a, \(Self.zone): own}},"
                + " spec: {containers: [{name: c, image: i}], nodeName: '\(node)'}")
    }

    @Test func everyWayOntoANodeCopiesItsLabels() async throws {
        try await Fixture.run { fixture in
            try await prepare(fixture)
            let expected = ["app": "a", Self.zone: "cellar", Self.region: "home"]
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

    @Test func aPodGetsItsBindingsLabels() async throws {
        try await Fixture.run { fixture in
            try await prepare(fixture)
            _ = try await pod(fixture, "p")
            let result = try await fixture.update(.pod, "p", .binding) {
                $0.set("n", at: "spec", "nodeName")
                $0.set("b", at: "metadata", "labels", "app")
            }
            let labels = CoreV1.Pod(try StoredValue(result.value).decode()).metadata.labels
            #expect(labels["app"] == "b")
        }
    }

    @Test func aPodKeepsItsLabelsOnANodeThatIsMissingOrHasNoZone() async throws {
        try await Fixture.run { fixture in
            try await prepare(fixture)
            try await fixture.create(.node, "plain")
            for node in ["absent", "plain"] {
                let created = try await pod(fixture, node, node: node)
                #expect(CoreV1.Pod(created).metadata.labels == ["app": "a", Self.zone: "own"])
            }
        }
    }
}
