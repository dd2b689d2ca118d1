import APIServer
import Documents
import RBAC
import TestSupport
import Testing
import Tokens

/// No controller runs here, so the aggregated roles have no rules yet.
@Suite(.timeLimit(.minutes(5))) struct GrantConfinementTests {
    private static let rbac = "/apis/rbac.authorization.k8s.io/v1/"
    private static let key = "pod-security.kubernetes.io/enforce"
    private let cluster: TestCluster

    init() async throws {
        cluster = try await TestCluster()
        try await BootstrapPolicy.install(cluster.server.pipeline, withControllerRoles: false)
    }

    private func grant(_ role: String, in namespaces: String...) async -> TestCluster.Answer {
        let places = JSON.array(namespaces.map(JSON.string))
        return await cluster.ask(
            "POST", AccessGrant.path,
            ["name": "ann", "role": .string(role), "namespaces": places, "seconds": 60])
    }

    private func makeNamespace(_ name: String, level: String? = nil) async throws {
        var json: JSON = ["metadata": ["name": .string(name)]]
        if let level { json.set(.string(level), at: "metadata", "labels", Self.key) }
        try await cluster.create("/api/v1/namespaces", json)
    }

    private func level(of namespace: String) async -> String? {
        await cluster.ask("GET", "/api/v1/namespaces/" + namespace).json
            .path("metadata", "labels", Self.key)?.stringValue
    }

    @Test func aRoleThatMakesPodsSetsALevelWhereNoneIsSet() async throws {
        let one: JSON = [
            "apiGroups": ["apps"], "resources": ["deployments"], "resourceNames": ["web"],
            "verbs": ["patch"],
        ]
        try await cluster.create(
            Self.rbac + "clusterroles", ["metadata": ["name": "deployer"], "rules": [one]])
        let cases: [(role: String, before: String?, after: String?)] = [
            ("view", nil, nil), ("edit", nil, "baseline"), ("admin", nil, "baseline"),
            ("deployer", nil, "baseline"), ("edit", "restricted", "restricted"),
            ("edit", "privileged", "privileged"), ("cluster-admin", "privileged", "privileged"),
        ]
        for (index, (role, before, after)) in cases.enumerated() {
            try await makeNamespace("n\(index)", level: before)
            let answer = await grant(role, in: "n\(index)")
            #expect(answer.status == 200, "\(answer.text)")
            #expect(await level(of: "n\(index)") == after)
            #expect(answer.text.contains("amounts to root") == (before == "privileged"))
        }
    }

    @Test func aGrantThatNoLevelConfinesIsRefusedWhole() async throws {
        for name in ["plain", "pod", "workload", "account"] { try await makeNamespace(name) }
        var (pod, workload) = (TestCluster.pod("p"), TestCluster.deployment("d"))
        pod.set(true, at: "spec", "hostPID")
        workload.set(true, at: "spec", "template", "spec", "hostPID")
        try await cluster.create("/api/v1/namespaces/pod/pods", pod)
        try await cluster.create("/apis/apps/v1/namespaces/workload/deployments", workload)
        try await cluster.create(
            Self.rbac + "clusterrolebindings",
            [
                "metadata": ["name": "robot"], "roleRef": ["kind": "ClusterRole", "name": "edit"],
                "subjects": [["kind": "ServiceAccount", "name": "robot", "namespace": "account"]],
            ])
        for (namespace, reason) in [
            "pod": "pod/p violates", "workload": "deployment.apps/d violates",
            "account": "ServiceAccount robot", "kube-system": "new nodes",
        ] {
            #expect(await grant("edit", in: "plain", namespace).message.contains(reason))
        }
        #expect(await grant("cluster-admin", in: "plain").message.contains("can remove"))
        #expect(await grant("edit").message.contains("name the namespaces"))
        #expect(await level(of: "plain") == nil)
        #expect(await cluster.ask("GET", AccessGrant.path).json["items"] == [])
        for role in ["view", "cluster-admin"] { #expect(await grant(role).status == 200) }
    }

    @Test func aGrantIsRefusedWhereAServiceAccountLeadsToRoot() async throws {
        for name in ["open", "own", "group", "user", "ci", "far", "reader", "safe"] {
            try await makeNamespace(name)
        }
        for name in ["middle", "closed"] { try await makeNamespace(name, level: "baseline") }
        let read: JSON = ["apiGroups": [""], "resources": ["secrets"], "verbs": ["list"]]
        try await cluster.create(
            Self.rbac + "clusterroles", ["metadata": ["name": "reader"], "rules": [read]])
        func account(_ namespace: String) -> JSON {
            ["kind": "ServiceAccount", "name": "a", "namespace": .string(namespace)]
        }
        let bindings: [(namespace: String?, role: String, subject: JSON)] = [
            ("open", "edit", account("ci")), ("own", "cluster-admin", account("own")),
            (nil, "edit", ["kind": "Group", "name": "system:serviceaccounts:group"]),
            ("open", "edit", ["kind": "User", "name": "system:serviceaccount:user:a"]),
            ("middle", "edit", account("far")), ("open", "edit", account("middle")),
            (nil, "reader", account("reader")), ("closed", "edit", account("safe")),
            ("safe", "admin", account("safe")), (nil, "view", account("safe")),
        ]
        for (index, (namespace, role, subject)) in bindings.enumerated() {
            try await cluster.create(
                Self.rbac + (namespace.map { "namespaces/\($0)/" } ?? "cluster") + "rolebindings",
                [
                    "metadata": ["name": .string("b\(index)")], "subjects": [subject],
                    "roleRef": ["kind": "ClusterRole", "name": .string(role)],
                ])
        }
        for (namespace, reason) in [
            "ci": "make pods in the namespace open", "own": "remove the Pod Security level",
            "group": "every ServiceAccount", "user": "ServiceAccount a in user",
            "far": "ServiceAccount a in middle", "reader": "credentials in any namespace",
        ] {
            #expect(await grant("edit", in: namespace).message.contains(reason), "\(namespace)")
        }
        #expect(await grant("edit", in: "safe").status == 200)
    }

    @Test func anUndoToBeforeAGrantKeepsTheLevel() async throws {
        try await makeNamespace("shop")
        let before = cluster.store.revision
        #expect(await grant("edit", in: "shop").status == 200)
        let answer = await cluster.ask("POST", "/martlet/v1/rewind?namespace=shop&to=\(before)")
        #expect(answer.json["items"] == [] && answer.text.contains("keeps its Pod Security level"))
        #expect(await level(of: "shop") == "baseline")
    }
}
