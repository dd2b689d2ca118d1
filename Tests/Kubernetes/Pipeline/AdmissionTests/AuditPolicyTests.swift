import Audit
import Basics
import Documents
import Testing

struct AuditPolicyTests {
    private func policy(_ rule: String) throws -> AuditPolicy {
        let text = """
            apiVersion: audit.k8s.io/v1
            kind: Policy
            rules: [{level: None, users: [a]}, {level: Metadata, \(rule)}]
            """
        return try AuditPolicy(try YAML.parse(Bytes(text.utf8)))
    }

    @Test(arguments: [
        ("resources: [{group: “”}]", ".resources[0].group"),
        ("resources: [{}, {group: apps/v1}]", ".resources[1].group"),
        ("resources: [{group: Apps}]", ".resources[0].group"),
        ("resources: [{resourceNames: [a]}]", ".resources[0].resourceNames"),
        ("nonResourceURLs: [metrics]", ".nonResourceURLs[0]"),
        ("nonResourceURLs: [/a, '/*/b']", ".nonResourceURLs[1]"),
        ("nonResourceURLs: ['']", ".nonResourceURLs[0]"),
        ("nonResourceURLs: [/a], resources: [{}]", ": nonResourceURLs cannot"),
        ("nonResourceURLs: [/a], namespaces: [a]", ": nonResourceURLs cannot"),
        ("omitStages: [Received]", ".omitStages"),
    ])
    func aRuleThatKubernetesRefusesIsNamed(rule: String, place: String) {
        let error = #expect(throws: ConfigurationError.self) { try policy(rule) }
        #expect(error?.description.hasPrefix("rules[1]" + place) == true)
    }

    @Test(arguments: [
        "resources: [{group: ''}, {group: '*'}, {group: rbac.authorization.k8s.io}]",
        "resources: [{resources: [pods], resourceNames: [a]}], nonResourceURLs: []",
        "nonResourceURLs: ['*', '/healthz*', /version], namespaces: []",
    ])
    func aRuleThatKubernetesAcceptsIsAccepted(rule: String) {
        #expect(throws: Never.self) { try policy(rule) }
    }
}
