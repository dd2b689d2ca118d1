import Documents
import Kinds
import Objects
import Pipeline
import Testing

@Suite struct PodConfinementTests {
    @Test(arguments: [nil, "privileged", "baseline"])
    func onlyALevelConfinesAPod(level: String?) async throws {
        try await Fixture.run { fixture in
            let label = level.map { "pod-security.kubernetes.io/enforce: \($0)" } ?? ""
            try await fixture.create(.namespace, "team", "metadata: {labels: {\(label)}}")
            let pod = try await fixture.create(
                .pod, "p", "metadata: {namespace: team}, spec: {containers: [{name: c, image: i}]}")
            #expect((pod.annotation("martlet.io/confined") != nil) == (level == "baseline"))
        }
    }

    @Test func noUpdateFreesAPod() async throws {
        try await Fixture.run { fixture in
            try await fixture.create(
                .pod, "p",
                "metadata: {annotations: {martlet.io/confined: 'true'}},"
                    + " spec: {containers: [{name: c, image: i}]}")
            try await fixture.update(.pod, "p") { $0.set([:], at: "metadata", "annotations") }
            #expect(try await fixture.get(.pod, "p").annotation("martlet.io/confined") != nil)
        }
    }
}
