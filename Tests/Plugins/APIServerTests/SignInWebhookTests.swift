import Basics
import Documents
import Identity
import SignIn
import Testing

@Suite(.serialized, .timeLimit(.minutes(5))) struct SignInWebhookTests {
    private let ada = UserInfo(name: "ada", groups: ["dev"])
    private let read = AccessRequest(verb: "get", resource: "pods", namespace: "shop")

    private func authenticator(_ server: SignInServer, ttl: String = "1h") throws -> SignInService {
        try SignInService([
            "authentication-token-webhook-config-file": server.kubeconfig(),
            "authentication-token-webhook-cache-ttl": ttl,
        ])
    }

    private func authorizer(_ server: SignInServer, _ changes: JSON = [:]) throws
        -> @Sendable (UserInfo, AccessRequest) async -> AccessDecision
    {
        var webhook: JSON = [
            "timeout": "30s", "subjectAccessReviewVersion": "v1", "failurePolicy": "Deny",
            "authorizedTTL": "1h", "unauthorizedTTL": "1h",
        ]
        webhook["connectionInfo"] = [
            "type": "KubeConfigFile", "kubeConfigFile": .string(try server.kubeconfig()),
        ]
        let file: JSON = [
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthorizationConfiguration",
            "authorizers": [
                ["type": "Webhook", "name": "hook", "webhook": webhook.replacing(changes)]
            ],
        ]
        let path = try server.folder.writeFile("authorization", file.description)
        let steps = try SignInService(["authorization-config": path]).authorizers
        guard case .external(let decide)? = steps.first else { throw NoWebhook() }
        return decide
    }

    private struct NoWebhook: Error {}

    @Test func answersAboutTokensAreCachedAndFailuresAreNot() async throws {
        try await SignInServer.run { server in
            let service = try authenticator(server)
            server.answer("/review", [:], status: 500)
            #expect(await service.refusal("one") == "cannot be checked: the webhook failed")
            let given: JSON = ["username": "ada", "uid": "7", "extra": ["site": ["a", "b"]]]
            server.answer("/review", ["status": ["authenticated": true, "user": given]])
            var expected = UserInfo(name: "ada", groups: ["system:authenticated"])
            (expected.uid, expected.extra) = ("7", ["site": ["a", "b"]])
            #expect(try await service.user("one") == expected)
            server.answer("/review", ["status": ["authenticated": false]])
            for _ in 0..<2 {
                #expect(try await service.user("one") == expected)
                #expect(await service.refusal("two") == SignInService.foreignToken)
            }
            let calls = server.calls("/review")
            let asked = try calls.map { try JSON.parse($0.body).path("spec", "token")?.stringValue }
            // The failing call is made five times.
            #expect(asked == Array(repeating: "one", count: 6) + ["two"])
            #expect(calls.allSatisfy { $0.authorization == "Bearer plum" })
        }
    }

    @Test func onlyACompleteAnswerAuthenticates() async throws {
        try await SignInServer.run { server in
            let service = try authenticator(server, ttl: "0s")
            let good: JSON = ["authenticated": true, "user": ["username": "ada"]]
            let flaws: [JSON] = [
                ["authenticated": "true"], ["authenticated": .null], ["user": .null],
                ["user": ["username": ""]], ["audiences": ["vault"]],
            ]
            for flaw in flaws {
                server.answer("/review", ["status": good.replacing(flaw)])
                #expect(await service.refusal("one") == SignInService.foreignToken, "\(flaw)")
            }
            let found = try await service.authenticate("one", audiences: ["mail", "vault"])
            #expect(found?.audiences == ["vault"])
            #expect(server.calls("/review").count == flaws.count + 1)
        }
    }

    @Test func aDenialOutranksAnAllowance() async throws {
        try await SignInServer.run { server in
            let decide = try authorizer(
                server, ["cacheAuthorizedRequests": false, "cacheUnauthorizedRequests": false])
            let cases: [(JSON, AccessDecision)] = [
                (["allowed": true, "reason": "owner"], AccessDecision(.allow, reason: "owner")),
                (["allowed": true, "denied": true], AccessDecision(.deny)),
                (["allowed": false], AccessDecision(.noOpinion)),
                (["allowed": "true"], AccessDecision(.noOpinion)),
            ]
            for (status, expected) in cases {
                server.answer("/review", ["status": status])
                #expect(await decide(ada, read) == expected)
            }
            let review = try JSON.parse(try #require(server.calls("/review").first).body)
            #expect(review.path("spec", "groups") == ["dev"])
            #expect(review.path("spec", "resourceAttributes", "namespace") == "shop")
        }
    }

    @Test func aDecisionIsCachedForItsQuestionAlone() async throws {
        try await SignInServer.run { server in
            let decide = try authorizer(server)
            server.answer("/review", ["status": ["allowed": true]])
            #expect(await decide(ada, read).verdict == .allow)
            server.answer("/review", ["status": ["denied": true]])
            var elsewhere = read
            elsewhere.namespace = "bank"
            for _ in 0..<2 {
                #expect(await decide(ada, read).verdict == .allow)
                #expect(await decide(ada, elsewhere).verdict == .deny)
                #expect(await decide(UserInfo(name: "ada", groups: []), read).verdict == .deny)
            }
            #expect(server.calls("/review").count == 3)
        }
    }

    @Test(arguments: ["Deny", "NoOpinion"])
    func aFailureFollowsThePolicyAndIsNotCached(policy: String) async throws {
        try await SignInServer.run { server in
            let decide = try authorizer(server, ["failurePolicy": .string(policy)])
            let expected = AccessDecision(
                policy == "Deny" ? .deny : .noOpinion,
                failure: "the authorization webhook hook failed")
            let allowed: JSON = ["status": ["allowed": true]]
            let failures: [(JSON, Int)] = [(allowed, 503), ([:], 200), ("allowed", 200)]
            for (json, status) in failures {
                server.answer("/review", json, status: status)
                #expect(await decide(ada, read) == expected)
            }
            server.answer("/review", allowed)
            #expect(await decide(ada, read) == AccessDecision(.allow))
        }
    }

    @Test func aFalseConditionOutranksAFailedOne() async throws {
        try await SignInServer.run { server in
            var changes: JSON = ["matchConditionSubjectAccessReviewVersion": "v1"]
            changes["matchConditions"] = [
                ["expression": "request.resourceAttributes.verb == 'get'"],
                ["expression": "request.user == 'ada'"],
            ]
            let decide = try authorizer(server, changes)
            server.answer("/review", ["status": ["allowed": true]])
            let page = AccessRequest(verb: "get", path: "/metrics")
            #expect(await decide(.anonymous, page) == AccessDecision(.noOpinion))
            #expect(await decide(ada, page).verdict == .deny)
            #expect(server.calls("/review").isEmpty)
            #expect(await decide(ada, read).verdict == .allow)
        }
    }
}
