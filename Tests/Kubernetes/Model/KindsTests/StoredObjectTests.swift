import Basics
import Documents
import Kinds
import Objects
import Testing

/// Objects that a release with laxer rules and other defaults has stored.
@Suite struct StoredObjectTests {
    @Test func anInvalidPodCanBeFinalizedButNotMadeWorse() throws {
        var old = try pod()
        old.set(99_999_999_999, at: "spec", "activeDeadlineSeconds")
        old.set([["name": "v", "ephemeral": ["volumeClaimTemplate": [:]]]], at: "spec", "volumes")
        old.set(["example.com/keep"], at: "metadata", "finalizers")
        old.set(.string(now.rfc3339), at: "metadata", "deletionTimestamp")
        let freed = try update(.pod, old) { $0.set(nil, at: "metadata", "finalizers") }
        #expect(Strategy.isDeletionComplete(.pod, freed))
        #expect(freed["spec"] == old["spec"])
        #expect(
            try rejectedFields {
                try update(.pod, old) { $0.set(-1, at: "spec", "activeDeadlineSeconds") }
            } == ["spec.activeDeadlineSeconds"])
    }

    @Test func changedDefaultsKeepTheTemplate() throws {
        let fresh = try create(
            .deployment,
            """
            spec:
              selector: {matchLabels: {a: b}}
              template:
                metadata: {labels: {a: b}}
                spec:
                  hostNetwork: true
                  serviceAccount: web
                  containers: [{name: c, image: x, ports: [{containerPort: 80}]}]
            """)
        var old = fresh
        var spec = try #require(fresh.path("spec", "template", "spec"))
        spec["serviceAccountName"] = nil
        spec.updateEach("containers") { $0.updateEach("ports") { $0["hostPort"] = 80 } }
        old.set(spec, at: "spec", "template", "spec")
        #expect(try update(.deployment, old) { $0 = fresh } == old)
        let scaled = try update(.deployment, old) { $0.set(3, at: "spec", "replicas") }
        #expect(scaled.path("spec", "template") == old.path("spec", "template"))
        #expect(scaled.path("spec", "replicas") == 3)
        #expect(
            try rejectedFields {
                try update(.deployment, old, .status) { $0["status"] = ["readyReplicas": 1] }
            } == ["status.readyReplicas"])
    }
}
