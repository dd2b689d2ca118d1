import Basics
import Documents
import Identity
import Objects
import PKI
import SignIn
import Testing

/// ID tokens of an OpenID Connect provider.
@Suite(.serialized, .timeLimit(.minutes(5))) struct SignInTokenTests {
    private let unsigned = "was not signed by its issuer"
    private let unreachable = "has no known signature, and its provider cannot be reached"

    @Test(arguments: [
        "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512",
    ])
    func aSignatureCoversItsClaims(algorithm: String) async throws {
        try await SignInServer.run { server in
            let key = try ProviderKey(algorithm)
            server.publish([key])
            let token = try key.token(server.claims())
            let user = try await server.service().user(token)
            #expect(user == UserInfo(name: "id:ada", groups: ["system:authenticated"]))
            var parts = token.split(separator: ".").map(String.init)
            parts[1] = ProviderKey.encode(server.claims(["sub": "root"]).bytes())
            #expect(try await server.service().refusal(parts.joined(separator: ".")) == unsigned)
        }
    }

    @Test func onlyAFittingKeyCounts() async throws {
        try await SignInServer.run { server in
            var (encrypting, restricted) = (server.key, server.key)
            encrypting.published["use"] = "enc"
            restricted.published["alg"] = "ES384"
            let short = try ProviderKey("RS256", rsaBits: 1024)
            let cases: [(published: ProviderKey, token: String)] = [
                (try ProviderKey(), try server.token()),
                (encrypting, try server.token()),
                (restricted, try server.token()),
                (short, try short.token(server.claims())),
                (server.key, try server.key.token(server.claims(), header: ["kid": "two"])),
                (server.key, try server.key.token(server.claims(), header: ["alg": "RS256"])),
            ]
            for (published, token) in cases {
                server.publish([published])
                #expect(try await server.service().refusal(token) == unsigned)
            }
        }
    }

    @Test func unusableTokensCauseNoCall() async throws {
        try await SignInServer.run { server in
            let service = try server.service()
            let headers: [JSON] = [
                ["alg": "none"], ["alg": "HS256"], ["alg": .null], ["crit": ["b64"]],
            ]
            for header in headers {
                let token = try server.key.token(server.claims(), header: header)
                #expect(await service.refusal(token) == "is not signed with an accepted algorithm")
            }
            let valid = try server.token()
            let others = [
                "", "..", "a.b.c", "W10.W10.", valid + ".", valid + "!",
                try server.token(["iss": .string(server.url + "/")]),
                try server.token(["iss": .null]),
            ]
            for token in others {
                #expect(await service.refusal(token) == SignInService.foreignToken)
            }
            let huge = try server.token(["filler": .string(String(repeating: "x", count: 65_536))])
            #expect(try await service.user(huge) == nil)
            // An ID token is for the API server alone.
            await #expect(throws: APIError.self) {
                try await service.authenticate(valid, audiences: ["vault"])
            }
            #expect(server.calls(SignInServer.discovery).isEmpty)
        }
    }

    @Test func timesAndAudiencesAreChecked() async throws {
        try await SignInServer.run { server in
            let service = try server.service()
            let now = WallTime.now().seconds
            let refused: [(JSON, String)] = [
                (["exp": .null], "has no expiry"), (["exp": "never"], "has no expiry"),
                (["exp": .integer(now)], "has expired"),
                (["nbf": .integer(now + 1800)], "is not valid yet"),
                (["nbf": "now"], "is not valid yet"),
                (["aud": .null], "is for another audience"),
                (["aud": ["Cluster", "cluster2"]], "is for another audience"),
                (["aud": ["cluster", 1]], "has audiences that are not strings"),
                (["sub": ""], "has no user name"), (["sub": 7], "has no user name"),
            ]
            for (changes, reason) in refused {
                #expect(try await service.refusal(server.token(changes)) == reason, "\(changes)")
            }
            let accepted: [JSON] = [
                ["aud": ["other", "cluster"]], ["nbf": .integer(now + 30)], ["exp": 1e30],
            ]
            for changes in accepted {
                #expect(try await service.user(server.token(changes))?.name == "id:ada")
            }
            #expect(server.calls("/keys").count == 1)
        }
    }

    @Test func expressionsMapAndValidate() async throws {
        try await SignInServer.run { server in
            var rules: JSON = [:]
            rules["claimMappings"] = [
                "username": ["expression": "claims.sub"], "uid": ["claim": "id"],
                "groups": ["expression": "claims.roles.map(role, 'role:' + role)"],
                "extra": [["key": "corp.example/team", "valueExpression": "claims.team"]],
            ]
            rules["claimValidationRules"] = [
                ["claim": "team", "requiredValue": "blue"],
                ["expression": "claims.level >= 2", "message": "too low"],
            ]
            rules["userValidationRules"] = [["expression": "!user.username.startsWith('system:')"]]
            let service = try server.service(rules)
            let good: JSON = ["id": "7", "roles": ["dev"], "team": "blue", "level": 2, "jti": "j"]
            let user = try #require(try await service.user(server.token(good)))
            #expect(user.name == "ada" && user.uid == "7")
            #expect(user.groups == ["role:dev", "system:authenticated"])
            #expect(user.extra["corp.example/team"] == ["blue"])
            #expect(user.extra["authentication.kubernetes.io/credential-id"] == ["JTI=j"])
            let refused: [(JSON, String)] = [
                (["team": "red"], "lacks the required value of the claim team"),
                (["level": 1], "fails a validation rule: too low"),
                (["level": "high"], "fails a validation rule: too low"),
                (["sub": "system:admin"], "fails a validation rule: jwt[0].userValidationRules[0]"),
                (["id": 7], "has no UID"), (["roles": 1], "has claims that cannot be mapped"),
            ]
            for (changes, reason) in refused {
                let given = try await service.refusal(server.token(good.replacing(changes)))
                #expect(given.hasPrefix(reason), "\(changes)")
            }
        }
    }

    @Test func flagsHaveTheDefaultsOfKubernetes() async throws {
        try await SignInServer.run { server in
            var flags = ["oidc-issuer-url": server.url, "oidc-client-id": "cluster"]
            flags["oidc-ca-file"] = try server.folder.writeFile("ca", server.authorityPEM)
            let token = try server.token(["email": "ada@corp.example", "teams": "a", "k": "v=w"])
            #expect(
                try await SignInService(flags).refusal(token)
                    == "is not signed with an accepted algorithm")
            flags["oidc-signing-algs"] = "RS256,ES256"
            #expect(try await SignInService(flags).user(token)?.name == server.url + "#ada")
            #expect(
                try await SignInService(flags, requiredClaims: ["k=v"]).refusal(token)
                    == "lacks the required value of the claim k")
            flags["oidc-username-prefix"] = "-"
            let unprefixed = try SignInService(flags, requiredClaims: ["k=v=w"])
            #expect(try await unprefixed.user(token)?.name == "ada")

            flags["oidc-username-prefix"] = nil
            flags["oidc-username-claim"] = "email"
            (flags["oidc-groups-claim"], flags["oidc-groups-prefix"]) = ("teams", "team:")
            let service = try SignInService(flags)
            let user = try await service.user(token)
            #expect(user?.name == "ada@corp.example")
            #expect(user?.groups == ["team:a", "system:authenticated"])
            for verified: JSON in [false, "true"] {
                let other = try server.token(["email": "a@b", "email_verified": verified])
                #expect(
                    await service.refusal(other) == "has an e-mail address that is not verified")
            }
        }
    }

    @Test func aProviderMustProveItsIdentity() async throws {
        try await SignInServer.run { server in
            let token = try server.token()
            let other = try CertificateAuthority.create(commonName: "other", now: .now())
            let issuer: JSON = [
                "url": .string(server.url), "audiences": ["cluster"],
                "certificateAuthority": .string(other.pair.certificatePEM),
            ]
            #expect(try await server.service(["issuer": issuer]).refusal(token) == unreachable)
            #expect(server.calls(SignInServer.discovery).isEmpty)
            let renamed = server.document.replacing(["issuer": .string(server.url + "/other")])
            server.answer(SignInServer.discovery, renamed)
            #expect(try await server.service().refusal(token) == unreachable)
            #expect(server.calls("/keys").isEmpty)
        }
    }

    @Test func keysFollowARotationAndOutlastAnOutage() async throws {
        try await SignInServer.run { server in
            let service = try server.service()
            #expect(try await service.user(server.token())?.name == "id:ada")
            let next = try ProviderKey(id: "two")
            server.publish([next])
            #expect(try await service.user(next.token(server.claims()))?.name == "id:ada")
            server.answer("/keys", [:], status: 503)
            #expect(try await service.refusal(server.token(["sub": "old"])) == unreachable)
            let late = try next.token(server.claims(["sub": "late"]))
            #expect(try await service.user(late)?.name == "id:late")
            #expect(server.calls("/keys").count == 3)
        }
    }

    @Test func aRemovedIssuerLosesItsVerifiedTokens() async throws {
        try await SignInServer.run { server in
            let (service, token) = (try server.service(), try server.token())
            #expect(try await service.user(token)?.name == "id:ada")
            _ = try server.folder.writeAuthentication([:])
            await service.reload()
            #expect(try await service.user(token) == nil)
        }
    }

    @Test func aBrowserRedeemsOnlyItsOwnCode() async throws {
        try await SignInServer.run { server in
            let secret = try server.folder.writeFile("secret", "fig\n")
            let service = try server.service(flags: ["dashboard-oidc-client-secret-file": secret])
            var grant: JSON = ["code": "a&b=c", "verifier": "v", "nonce": "n", "redirect": "r"]
            let early = await #expect(throws: APIError.self) { try await service.redeem(grant) }
            #expect(early?.code == 503)
            _ = try await service.user(server.token())
            #expect(service.browserSettings["url"] == .string(server.url + "/login"))

            let token = JSON.string(try server.token(["nonce": "n"]))
            server.answer("/token", ["id_token": token, "refresh_token": "again"])
            let session = try await service.redeem(grant)
            #expect(session["token"] == token)
            #expect(session["refreshToken"] == "again")
            let call = try #require(server.calls("/token").first)
            #expect(call.authorization == "Basic Y2x1c3RlcjpmaWc=")
            let fields: [Substring] = [
                "client_id=cluster", "code=a%26b%3Dc", "code_verifier=v",
                "grant_type=authorization_code", "redirect_uri=r",
            ]
            #expect(call.body.split(separator: "&").sorted() == fields)

            grant["nonce"] = "other"
            let error = await #expect(throws: APIError.self) { try await service.redeem(grant) }
            #expect(error?.message.hasSuffix("belongs to another sign-in") == true)
            #expect(try await service.redeem(["refreshToken": "again"])["token"] == token)
        }
    }
}
