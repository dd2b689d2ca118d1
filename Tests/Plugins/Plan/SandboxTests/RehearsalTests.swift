import Basics
import Documents
import History
import Kinds
import Objects
import Planning
import Testing

struct RehearsalTests {
    @Test func aPlanStopsAtItsBudget() async throws {
        let manifest = """
            apiVersion: apps/v1
            kind: ReplicaSet
            metadata: {name: web}
            spec:
              replicas: 20
              selector: {matchLabels: {app: web}}
              template:
                metadata: {labels: {app: web}}
                spec: {containers: [{name: web, image: nginx}]}
            """
        let json = try Strategy.prepareCreate(
            .replicaSet, try Manifests.parse(Bytes(manifest.utf8))[0], namespace: "default",
            now: .now(), uid: "1", nameSuffix: "")
        let set = Object(kind: .replicaSet, json: json)
        var question = PlanQuestion()
        question.changes = [(set.key, set.encodeStored())]
        var settings = Rehearsal.Settings()
        settings.writesMax = 30
        let report = try await Rehearsal(question, settings).run()
        #expect(report["quiet"] == false)
        #expect(report["notes"] == ["the cluster was still changing after 30 writes"])
    }
}
