import APIServer
import Basics
import Documents
import DynamicAdmission
import Identity
import Kinds
import Logging
import NIOCore
import NIOPosix
import ObjectCache
import Objects
import Pipeline
import RBAC
import Streams
import Testing
import Views

@Suite struct IncrementalAccessTests {
    @Test(arguments: [3, 3000]) func aCursorReportsOnlyWhatDiffers(missed: Int) throws {
        let cluster = try DrivenCluster(seed: 1)
        var cursor = ChangeCursor(kinds: [.clusterRole])
        func changed() -> [String]? { cursor.advance(in: cluster.cache)?.map { $0.latest.name } }
        for name in ["a", "b", "c"] { cluster.set(.clusterRole, name, to: [:]) }
        cluster.deliver(relisting: false)
        #expect(changed() == ["a", "b", "c"])
        let busy = String(repeating: "z", count: 100)
        cluster.set(.clusterRole, "a", to: nil)
        for _ in 0..<missed { cluster.set(.clusterRole, busy, to: [:]) }
        cluster.deliver(relisting: false)
        #expect(changed() == ["a", busy])
        cluster.set(.clusterRole, "b", to: nil)
        cluster.deliver(relisting: true)
        #expect(changed() == ["b"])
        #expect(changed() == [])
    }

    private func changeRoles(_ cluster: DrivenCluster) {
        let kind = RBACPolicy.kinds[cluster.random.below(4)]
        var json: JSON = [:]
        if kind == .role || kind == .clusterRole {
            var rule: JSON = ["verbs": [cluster.pick("get", "list", "*")], "apiGroups": [""]]
            rule["resources"] = [cluster.pick("pods", "pods/log", "*/log", "*", "pods-log")]
            if cluster.random.chance(1, in: 4) { rule["resourceNames"] = ["n"] }
            json["rules"] = [rule]
        } else {
            let role: JSON = kind.isNamespaced ? cluster.pick("Role", "ClusterRole") : "ClusterRole"
            json["roleRef"] = ["kind": role, "name": cluster.pick("x", "y", "z")]
            func subject() -> JSON {
                let name: JSON = cluster.pick("u", "u", "\u{e9}", "e\u{301}")
                return ["kind": cluster.pick("User", "Group", "ServiceAccount"), "name": name]
            }
            json["subjects"] = [subject(), subject(), subject()]
        }
        cluster.set(
            kind, cluster.pick("x", "y", "z"), in: cluster.pick("a", "b"),
            to: cluster.random.chance(1, in: 4) ? nil : json)
    }

    /// The reasons of all bindings that allow the request, found without an index.
    private func reasons(_ user: UserInfo, _ request: AccessRequest, _ all: [Object]) -> [String] {
        all.compactMap { (object: Object) -> String? in
            let binding = RBACV1.RoleBinding(object)
            let isSubject = binding.subjects.contains { subject in
                let prefix = "system:serviceaccount:\(object.namespace):"
                let name = (subject.kind == "ServiceAccount" ? prefix : "") + subject.name
                let own = subject.kind == "Group" ? user.groups : [user.name]
                return own.contains { $0.utf8.elementsEqual(name.utf8) }
            }
            guard isSubject, ["", request.namespace].contains(object.namespace) else { return nil }
            let role = all.filter { ["", object.namespace].contains($0.namespace) }.first {
                $0.kind.kind == binding.roleRef.kind && $0.name == binding.roleRef.name
            }
            guard let role, let rule = RBACV1.Role(role).rules.first,
                ["*", request.verb].contains(rule.verbs[0]),
                ["*", request.fullResource, "*/" + request.subresource].contains(rule.resources[0]),
                rule.resourceNames.allSatisfy({ $0 == request.name })
            else { return nil }
            return "RBAC: allowed by \(object.kind.kind) \"\(object.name)\" "
                + "of \(role.kind.kind) \"\(role.name)\""
        }
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func decisionsAreThoseOfAScanOfAllBindings(seed: UInt64) async throws {
        let cluster = try DrivenCluster(seed: seed)
        let authorizer = ClusterAuthorizer(cache: cluster.cache)
        var allowed = 0
        for _ in 0..<100 {
            cluster.step { changeRoles(cluster) }
            let all = cluster.all(.role, .clusterRole, .roleBinding, .clusterRoleBinding)
            let fresh = ClusterAuthorizer(cache: cluster.cache)
            for _ in 0..<8 {
                let user = UserInfo(
                    name: cluster.pick("u", "\u{e9}", "system:serviceaccount:a:u"),
                    groups: [cluster.pick("u", "e\u{301}", "other")])
                let request = AccessRequest(
                    verb: cluster.pick("get", "list"), resource: "pods",
                    subresource: cluster.pick("", "log"), namespace: cluster.pick("", "a", "b"),
                    name: cluster.pick("n", "m"))
                let expected = reasons(user, request, all)
                let decision = try await authorizer.decide(user, request)
                try #require((decision.verdict == .allow) == !expected.isEmpty)
                #expect(expected.isEmpty || expected.contains(decision.reason))
                #expect(try await fresh.decide(user, request) == decision)
                if decision.verdict == .allow { allowed += 1 }
            }
        }
        #expect((50...750).contains(allowed))
    }

    @Test func admissionRunsTheBoundPoliciesInOrder() async throws {
        let cluster = try DrivenCluster(seed: 1)
        let admission = DynamicAdmission(
            cache: cluster.cache,
            backends: BackendClient(group: MultiThreadedEventLoopGroup.singleton), log: .silent)
        let request = ReviewedRequest(
            .create, .node, .none, namespace: "", name: "n", body: ["metadata": ["name": "n"]],
            options: WriteOptions(user: .system("test"), fieldManager: "test"))
        let rule: JSON = [
            "apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*"],
            "scope": "*",
        ]
        for _ in 0..<80 {
            cluster.step {
                let kind: ResourceKind = cluster.pick(
                    .validatingAdmissionPolicy, .validatingAdmissionPolicyBinding)
                var spec: JSON = ["policyName": cluster.pick("x", "y")]
                spec["validationActions"] = ["Warn"]
                if kind == .validatingAdmissionPolicy {
                    let check: JSON = ["expression": "false", "message": cluster.pick("1", "2")]
                    spec = ["matchConstraints": ["resourceRules": [rule]], "validations": [check]]
                }
                let json: JSON? = cluster.random.chance(1, in: 4) ? nil : ["spec": spec]
                cluster.set(kind, cluster.pick("x", "y", "z"), to: json)
            }
            var expected: [String] = []
            for policy in cluster.all(.validatingAdmissionPolicy) {
                let message = policy.spec["validations"]?[0]?["message"]?.stringValue ?? ""
                for binding in cluster.all(.validatingAdmissionPolicyBinding)
                where binding.spec["policyName"] == .string(policy.name) {
                    expected.append("'\(policy.name)' with binding '\(binding.name)': \(message)")
                }
            }
            let warnings = try await admission.admit(request).warnings
            try #require(warnings.map { String($0.drop { $0 != "'" }) } == expected)
            #expect(admission.mayApply == !expected.isEmpty)
        }
    }

    @Test func flowSchemasFollowTheirLevels() throws {
        let cluster = try DrivenCluster(seed: 1)
        var cursor = ChangeCursor(kinds: [.flowSchema, .priorityLevelConfiguration])
        var objects = ServerObjects()
        var configured: [Object] = []
        func catchUp() {
            for change in cursor.advance(in: cluster.cache) ?? [] {
                objects.set(change.latest.key, to: change.new?.object)
            }
        }
        for _ in 0..<60 {
            cluster.step {
                let spec: JSON = ["priorityLevelConfiguration": ["name": cluster.pick("x", "y")]]
                cluster.set(
                    cluster.pick(.flowSchema, .priorityLevelConfiguration),
                    cluster.pick("x", "y", "catch-all"),
                    to: cluster.random.chance(1, in: 2) ? nil : ["spec": spec])
            }
            catchUp()
            configured = objects.takeFlows() ?? configured
            for write in objects.pendingWrites() {
                var json = write.subject.json
                if case .replace(_, let changed) = write { json = changed }
                cluster.set(write.subject.kind, write.subject.name, to: json)
            }
            cluster.deliver(relisting: false)
            catchUp()
            let (flows, writes) = (objects.takeFlows(), objects.pendingWrites())
            #expect(flows == nil && writes.isEmpty)
            let all = cluster.all(.flowSchema, .priorityLevelConfiguration)
            let specs = [configured, all].map { list in
                Dictionary(uniqueKeysWithValues: list.map { ($0.key, $0.spec) })
            }
            #expect(specs[0] == specs[1])
            #expect(all.count { $0.name == "catch-all" } == 2)
            let levels = cluster.all(.priorityLevelConfiguration).map(\.name)
            for schema in cluster.all(.flowSchema) {
                let level = FlowControlV1.FlowSchema(schema).spec.priorityLevelConfiguration.name
                let isDangling = schema.status["conditions"]?[0]?["status"] == "True"
                #expect(isDangling != levels.contains(level))
            }
        }
    }
}
