import Audit
import Basics
import Documents
import Encryption
import Host
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import RBAC
import Store
import TestSupport
import Testing
import Tokens
import Views

@Suite struct AccessTests {
    @Test func cachedTokensAreCheckedLikeNewOnes() async throws {
        try await Fixture.run { fixture in
            let (key, cache, now) = (TokenKey(), fixture.pipeline.cache, WallTime.now())
            var claims = TokenClaims(
                account: try await fixture.create(.serviceAccount, "a"), id: "1", now: now)
            claims.refer(to: try await fixture.create(.secret, "s"))
            claims.expiry = now.seconds + 600
            let token: String = try key.sign(claims)
            let warm = TokenService(key: key, cache: cache)
            for seconds: Int64 in [0, 599] {
                let found = try await warm.authenticate(token, now: now.adding(seconds: seconds))
                #expect(found.user.name == "system:serviceaccount:ns:a")
            }
            func expect(_ cause: String, _ text: String, after seconds: Int64) async {
                for service in [warm, TokenService(key: key, cache: cache)] {
                    await expectRejection(cause, code: 401) {
                        _ = try await service.authenticate(text, now: now.adding(seconds: seconds))
                    }
                }
            }
            await expect("has expired", token, after: 600)
            await expect("not valid yet", token, after: -61)
            await expect("not signed", try TokenKey().sign(claims), after: 0)
            let parts: [Substring] = token.split(separator: ".")
            await expect("not signed", "\(parts[0]).e30.\(parts[2])", after: 0)
            try await fixture.delete(.secret, "s")
            try await cache.synchronize([.secret], .current)
            await expect("deleted Secret", token, after: 0)
        }
    }

    @Test func theAuthorizerFollowsEveryChange() async throws {
        try await Fixture.run { fixture in
            let authorizer = ClusterAuthorizer(cache: fixture.pipeline.cache)
            let rules = "rules: [{verbs: [get], apiGroups: [''], resources: ['*/log']}]"
            let grant = "subjects: [{kind: Group, name: g}], roleRef: {name: x, kind: "
            let fields: [String] = [rules, grant + "ClusterRole}", rules, grant + "Role}"]
            var exists: [Bool] = [false, false, false, false]
            // A Gray code, which visits every combination.
            for step in 1..<16 {
                let index: Int = step.trailingZeroBitCount
                exists[index].toggle()
                if exists[index] {
                    try await fixture.create(RBACPolicy.kinds[index], "x", fields[index])
                } else {
                    try await fixture.delete(RBACPolicy.kinds[index], "x")
                    try await fixture.pipeline.cache.synchronize(RBACPolicy.kinds, .current)
                }
                for namespace in ["", "ns", "other"] {
                    let request = AccessRequest(
                        verb: "get", resource: "pods", subresource: "log", namespace: namespace)
                    let isLocal: Bool = exists[2] && exists[3] && namespace == "ns"
                    let expected: Bool = isLocal || (exists[0] && exists[1])
                    let member = try await authorizer.allows(
                        UserInfo(name: "u", groups: ["g"]), request)
                    let namesake = try await authorizer.allows(
                        UserInfo(name: "g", groups: []), request)
                    #expect(member == expected)
                    #expect(!namesake)
                }
            }
        }
    }

    @Test func thePodOverridesItsAccountsTokenMount() async throws {
        try await Fixture.run { fixture in
            let plain = CoreV1.Pod(try await fixture.pod("a")).spec
            #expect(plain.containers[0].volumeMounts.first?.name == plain.volumes[0].name)
            try await fixture.create(
                .serviceAccount, "default", "automountServiceAccountToken: false")
            let without = CoreV1.Pod(try await fixture.pod("b")).spec
            let with = CoreV1.Pod(try await fixture.pod("c", "automountServiceAccountToken: true"))
                .spec
            #expect(without.volumes.isEmpty)
            #expect(with.volumes.count == 1)
        }
    }

    @Test func aSealedSecretOpensOnlyUnderItsName() async throws {
        try await Fixture.run { fixture in
            for number in 0..<20 { try await fixture.create(.secret, "s\(number)") }
            let all = RangeRequest(ResourceKind.secret.prefix())
            let plain: [Bytes] = try await fixture.store.range(all).keyValues.map(\.value)
            let store = EncryptingStore(
                fixture.store, keys: try SecretKeys(file: SecretKeys.generate()))
            #expect(try await store.encryptExisting().rewritten == 20)
            #expect(try await store.encryptExisting().rewritten == 0)
            let opened: [Bytes] = try await store.range(all).keyValues.map(\.value)
            #expect(opened == plain)
            let sealed: [KeyValue] = try await fixture.store.range(all).keyValues
            _ = try await fixture.store.commit(
                CommitRequest(mutations: [
                    .put(key: sealed[0].key, value: sealed[1].value, lease: 0)
                ]))
            let moved = try StoredValue(try await store.range(all).keyValues[0].value)
            #expect(moved.isSealed)
        }
    }

    @Test func serversShareAndRotateOneAuditLog() async throws {
        let folder: String = "/tmp/martlet-audit-\(UInt64.random(in: .min ... .max))"
        try Host.Files.makeDirectories(folder)
        defer { Host.Files.remove(folder) }
        let logs: [AuditLog] = try (0..<2).map { _ in
            try AuditLog(
                path: folder + "/log", policy: AuditPolicy(), bytesMax: 1, backups: 2, log: .silent)
        }
        for (log, numbers) in [(logs[0], 0..<1), (logs[1], 1..<4), (logs[0], 4..<5)] {
            var lines: [[UInt8]] = []
            for number in numbers {
                AuditRecord(
                    log, id: "", .anonymous, AccessRequest(verb: "get", path: "/"), version: "",
                    uri: "/\(number)", userAgent: nil, source: nil)?.add(.complete, to: &lines)
            }
            await withCheckedContinuation { done in log.append(lines) { done.resume() } }
        }
        let kept: [String?] = try Host.Files.entries(folder).map { name in
            try JSON.parse(Host.Files.read("\(folder)/\(name)", bytesMax: 4096))["requestURI"]?
                .stringValue
        }
        #expect(kept == ["/4", "/3", "/2"])
    }
}
