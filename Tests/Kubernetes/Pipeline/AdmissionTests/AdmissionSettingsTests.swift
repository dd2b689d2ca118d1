import Admission
import Documents
import Kinds
import Objects
import Pipeline
import Testing
import Views

@Suite struct AdmissionSettingsTests {
    private func settings(_ fields: String) throws -> AdmissionSettings {
        var settings = AdmissionSettings()
        let file =
            "{apiVersion: apiserver.config.k8s.io/v1, kind: AdmissionConfiguration,"
            + " plugins: [{name: PodSecurity, path: p}]}"
        try settings.configure(with: try yaml(file)) { _ in
            try yaml(
                "{apiVersion: pod-security.admission.config.k8s.io/v1,"
                    + " kind: PodSecurityConfiguration, \(fields)}")
        }
        return settings
    }

    @Test func aDefaultHoldsWithoutALabelOrAnExemption() async throws {
        let given = try settings("defaults: {enforce: baseline}, exemptions: {namespaces: [a, b]}")
        var chain = AdmissionChain.standard
        try AdmissionSettings(argument: given.argument).apply(to: &chain)
        try await Fixture.run(plugins: chain) { fixture in
            for (name, level) in [("a", nil), ("b", "baseline"), ("c", "privileged"), ("d", nil)] {
                let label = level.map { "pod-security.kubernetes.io/enforce: \($0)" } ?? ""
                try await fixture.create(.namespace, name, "metadata: {labels: {\(label)}}")
            }
            func create(in namespace: String) async throws {
                try await fixture.create(
                    .pod, "p",
                    "metadata: {namespace: \(namespace)},"
                        + " spec: {hostPID: true, containers: [{name: c, image: i}]}")
            }
            for name in ["a", "c"] { try await create(in: name) }
            for name in ["b", "d"] {
                await expectRejection("baseline") { try await create(in: name) }
            }
            #expect(try await fixture.pod("plain").annotation("martlet.io/confined") != nil)
        }
    }

    @Test func aGrantNeverWeakensTheDefault() throws {
        let given = try settings("defaults: {enforce: restricted}, exemptions: {namespaces: [a]}")
        #expect(["a", "b"].map(given.podSecurity.confiningLevel) == ["baseline", "restricted"])
    }

    @Test(arguments: [
        "defaults: {enforce: strict}", "defaults: {enforce-version: '1.36'}", "default: {}",
        "defaults: {enforce: 1}", "exemptions: {namespaces: a}", "exemptions: {users: [a]}",
    ])
    func mistakesAreRefused(fields: String) {
        #expect(throws: AdmissionSettings.Problem.self) { try settings(fields) }
    }

    @Test func nodePortsComeFromTheRange() async throws {
        var (given, chain) = (AdmissionSettings(), AdmissionChain.standard)
        given.nodePorts = 80...80
        chain.allocators = [ServiceAllocator.standard]
        given.apply(to: &chain)
        try await Fixture.run(plugins: chain) { fixture in
            let service = try await fixture.create(
                .service, "a", "spec: {type: NodePort, ports: [{port: 1}]}")
            #expect(CoreV1.Service(service).spec.ports.map(\.nodePort) == [80])
            await expectRejection("valid ports is 80-80", code: 422) {
                try await fixture.create(
                    .service, "b", "spec: {type: NodePort, ports: [{port: 1, nodePort: 30000}]}")
            }
        }
    }
}
