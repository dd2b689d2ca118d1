import Basics
import Identity
import Kinds
import Objects
import Pipeline
import Testing
import Tokens

@Suite struct TokenRotationTests {
    @Test func earlierKeysVerifyUntilAListLeavesThemOut() throws {
        let (first, second, third) = (TokenKey(), TokenKey(), TokenKey())
        var ring = TokenKeyRing(signing: first).rotated(signing: nil, verifying: [second])
        #expect(ring.all.map(\.pem) == [first, second].map(\.pem))
        ring = try TokenKeyRing(pem: ring.rotated(signing: third, verifying: nil).pem)
        #expect(ring.all.map(\.pem) == [third, first, second].map(\.pem))
        #expect(ring.rotated(signing: third, verifying: nil).pem == ring.pem)
        #expect(ring.rotated(signing: nil, verifying: [third]).others.isEmpty)
        let fourth = TokenKey()
        let replaced = ring.rotated(signing: fourth, verifying: [fourth])
        #expect(replaced.all.map(\.pem) == [fourth, third].map(\.pem))
        for text in ["", "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----"] {
            #expect(throws: TokenKeyRing.Problem.self) { try TokenKeyRing(pem: text) }
        }
    }

    @Test func aTokenNeedsAListedKey() async throws {
        try await Fixture.run { fixture in
            let (old, new, cache) = (TokenKey(), TokenKey(), fixture.pipeline.cache)
            let account = try await fixture.create(.serviceAccount, "a")
            let token = try old.sign(TokenClaims(account: account, id: "1", now: .now()))
            let trust = TokenTrust(issuers: ["https://a.test"], keys: [old])
            let found = try await TokenService(key: new, trust: trust, cache: cache)
                .authenticate(token, now: .now())
            #expect(found.user.name == "system:serviceaccount:ns:a")
            await expectRejection("not signed", code: 401) {
                _ = try await TokenService(key: new, cache: cache).authenticate(token, now: .now())
            }
        }
    }
}
