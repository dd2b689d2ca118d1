import Identity
import RBAC
import Testing

struct ConstrainedImpersonationTests {
    private let list = AccessRequest(verb: "list", resource: "pods", namespace: "a")
    private var agent: UserInfo {
        var user = UserInfo.serviceAccount(namespace: "a", name: "agent")
        user.extra["authentication.kubernetes.io/node-name"] = ["n1"]
        return user
    }

    private func verbs(_ target: UserInfo, from caller: UserInfo? = nil) -> [String] {
        ConstrainedImpersonation.ways(to: target, from: caller ?? agent).map(\.verb)
    }

    @Test func aUserNeedsTheActionAndEachPartOfTheIdentity() throws {
        var target = UserInfo(name: "bo", groups: ["g"])
        (target.uid, target.extra) = ("7", ["example.com/scope": ["x"]])
        let way = try #require(ConstrainedImpersonation.ways(to: target, from: agent).first)
        #expect(way.user.groups == ["g", "system:authenticated"])
        let parts = ["users bo", "groups g", "uids 7", "userextras/example.com/scope x"]
        #expect(
            way.permissions(for: [list]).map {
                "\($0.verb) \($0.group) \($0.fullResource) \($0.name)"
            }
                == ["impersonate-on:user-info:list  pods "]
                + parts.map { "impersonate:user-info authentication.k8s.io " + $0 })
    }

    @Test func onlyAPodsOwnNodeIsAssociated() {
        let (own, other) = (
            UserInfo(name: "system:node:n1", groups: []),
            UserInfo(name: "system:node:n2", groups: [])
        )
        #expect(verbs(own) == ["impersonate:associated-node", "impersonate:arbitrary-node"])
        #expect(verbs(other) == ["impersonate:arbitrary-node"])
        var person = UserInfo(name: "bo", groups: [])
        person.extra = agent.extra
        #expect(verbs(own, from: person) == ["impersonate:arbitrary-node"])
        #expect(
            ConstrainedImpersonation.ways(to: own, from: agent).map(\.user.nodeName) == [
                "n1", "n1",
            ])
    }

    @Test func aServiceAccountIsGrantedInItsNamespace() throws {
        let target = UserInfo(name: "system:serviceaccount:b:web", groups: [])
        let way = try #require(ConstrainedImpersonation.ways(to: target, from: agent).first)
        #expect(way.user.groups.contains("system:serviceaccounts:b"))
        #expect(
            way.permissions(for: [list]).last
                == AccessRequest(
                    verb: "impersonate:serviceaccount", group: "authentication.k8s.io",
                    resource: "serviceaccounts", namespace: "b", name: "web"))
    }

    @Test func someIdentitiesHaveNoWay() {
        for (name, groups) in [
            ("bo", ["system:masters"]), ("bo", [""]), ("system:node:n1", ["g"]),
            ("system:node:", []),
            ("system:serviceaccount:b:web", ["g"]), ("system:serviceaccount:b", []),
        ] {
            #expect(verbs(UserInfo(name: name, groups: groups)) == [])
        }
        for extra in [["scope": ["x"]], ["example.com/Scope": ["x"]], ["example.com/scope": [""]]] {
            var target = UserInfo(name: "bo", groups: [])
            target.extra = extra
            #expect(verbs(target) == [])
        }
    }
}
