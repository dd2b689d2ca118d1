import Basics
import Documents
import SignIn
import TestSupport
import Testing

/// Flags and files. Nothing here calls a provider.
@Suite struct SignInConfigurationTests {
    private let folder = TemporaryDirectory()
    private let issuer: JSON = ["url": "https://issuer.test", "audiences": ["cluster"]]

    private var entry: JSON {
        ["issuer": issuer, "claimMappings": ["username": ["claim": "sub", "prefix": ""]]]
    }

    private func fault(_ flags: [String: String]) -> String {
        do { _ = try SignInService(flags) } catch { return "\(error)" }
        return "accepted"
    }

    private func expectFault(_ fields: JSON, _ text: String) throws {
        let path = try folder.writeAuthentication(fields)
        let found = fault(["authentication-config": path])
        #expect(found.hasPrefix("--authentication-config \(path): \(text)"))
    }

    @Test func flagsWithoutEffectAreRefused() {
        let oidc = ["oidc-issuer-url": "https://issuer.test", "oidc-client-id": "cluster"]
        #expect(fault(oidc) == "accepted")
        let cases: [(flag: String, value: String?, text: String)] = [
            ("oidc-client-id", nil, "--oidc-issuer-url needs --oidc-client-id"),
            ("authentication-config", "/a", "--oidc-client-id cannot be combined with"),
            ("oidc-signing-algs", "HS256", "--oidc-signing-algs may name RS256"),
            ("anonymous-auth", "no", "--anonymous-auth must be true or false"),
            ("authorization-mode", "Webhook", "--authorization-webhook-config-file and Webhook"),
            ("authorization-mode", "RBAC,RBAC", "--authorization-mode: authorizers[1].name is"),
            ("authorization-mode", "", "--authorization-mode: authorizers is required"),
            ("dashboard-oidc-client-id", "other", "--dashboard-oidc-client-id needs an OIDC"),
        ]
        for (flag, value, text) in cases {
            var flags = oidc
            flags[flag] = value
            let found = fault(flags)
            #expect(found.hasPrefix(text))
        }
    }

    @Test func aFaultOfAnIssuerIsNamed() throws {
        let cases: [(JSON, String)] = [
            (["url": "http://issuer.test"], "url must be an https URL"),
            (["url": "https://user@issuer.test"], "url must be an https URL"),
            (["discoveryURL": "https://issuer.test/?a"], "discoveryURL must be an https URL"),
            (["url": .string(SignInService.cluster)], "url is already in use"),
            (["audiences": []], "audiences is required"),
            (["audiences": "cluster"], "audiences must be a list"),
            (["audiences": ["a", "b"]], "audienceMatchPolicy must be MatchAny"),
            (["certificateAuthority": "text"], "certificateAuthority holds no PEM certificate"),
            (["audience": "a"], "audience is not a supported field"),
        ]
        for (changes, text) in cases {
            let changed = entry.replacing(["issuer": issuer.replacing(changes)])
            try expectFault(["jwt": [changed]], "jwt[0].issuer." + text)
        }
        try expectFault(["jwt": [entry, entry]], "jwt[1].issuer.url is already in use")
        try expectFault(["kind": "Config"], "expected an AuthenticationConfiguration")
    }

    @Test func aFaultOfAMappingIsNamed() throws {
        let reserved: JSON = ["key": "authentication.kubernetes.io/x", "valueExpression": "'a'"]
        let cases: [(JSON, String)] = [
            (["username": .null], "username needs a claim or an expression"),
            (["username": ["claim": "sub"]], "username.prefix is required"),
            (["username": ["expression": "claims.email"]], "username.expression uses claims.email"),
            (["groups": ["expression": "claims."]], "groups.expression does not compile"),
            (["uid": ["claim": "a", "expression": "'b'"]], "uid.expression excludes claim"),
            (["extra": [reserved]], "extra[0].key must be a unique lower-case"),
        ]
        for (changes, text) in cases {
            var changed = entry
            changed["claimMappings"] = entry["claimMappings"]?.replacing(changes)
            try expectFault(["jwt": [changed]], "jwt[0].claimMappings." + text)
        }
    }

    @Test func anonymousRequestsFollowTheFlags() throws {
        #expect(try SignInService([:]).allowsAnonymous(path: "/api"))
        for flags in [["anonymous-auth": "false"], ["authorization-mode": "AlwaysAllow"]] {
            #expect(try !SignInService(flags).allowsAnonymous(path: "/api"))
        }
    }

    @Test func aFaultyFileLeavesThePreviousOneInUse() async throws {
        func allow(_ path: JSON) throws -> String {
            try folder.writeAuthentication([
                "anonymous": ["enabled": true, "conditions": [["path": path]]]
            ])
        }
        let service = try SignInService(["authentication-config": allow("/livez")])
        func allowed() -> [String] { ["/livez", "/readyz"].filter(service.allowsAnonymous) }
        #expect(allowed() == ["/livez"])
        for text in ["", "{", "kind: Pod"] {
            _ = try folder.writeFile("authentication", text)
            await service.reload()
            #expect(allowed() == ["/livez"])
        }
        try folder.delete("authentication")
        await service.reload()
        #expect(allowed() == ["/livez"])
        _ = try allow("/readyz")
        await service.reload()
        #expect(allowed() == ["/readyz"])
    }
}
