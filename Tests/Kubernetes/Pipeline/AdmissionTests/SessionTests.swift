import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Pipeline
import Testing

@Suite(.timeLimit(.minutes(1))) struct AdmissionSessionTests {
    /// A session keeps what it read, and defaults run again only after some plugins.
    @Test func aBatchGivesTheSameCompletePodsAsSingleWrites() async throws {
        try await Fixture.run { fixture in
            try await fixture.create(.namespace, "other")
            try await fixture.create(.serviceAccount, "puller", "imagePullSecrets: [{name: s}]")
            try await fixture.create(
                .limitRange, "l", "spec: {limits: [{type: Container, default: {cpu: 1}}]}")
            let batch = AdmissionSession(cache: fixture.pipeline.cache, freshness: .current)
            for (namespace, account) in [
                ("ns", "default"), ("ns", "default"), ("ns", "puller"), ("other", "default"),
            ] {
                let json = try fixture.document(
                    .pod, "p",
                    """
                    metadata: {namespace: \(namespace), uid: u}, spec: {serviceAccount: \(account),
                      containers: [{name: c, image: i}], volumes: [{name: kube-api-access-a}]}
                    """)
                let single = AdmissionSession(cache: fixture.pipeline.cache, freshness: .current)
                var results: [JSON] = []
                for session in [batch, single] {
                    let write = try await fixture.pipeline.admit(
                        .create(Object(kind: .pod, json: json)), fixture.admin, session,
                        now: WallTime(seconds: 1))
                    results.append(write.object.json)
                }
                Strategy.applyDefaults(.pod, &results[1])
                #expect(results[0].description == results[1].description)
            }
        }
    }
}
