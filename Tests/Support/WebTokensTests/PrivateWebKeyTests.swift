import Basics
import Crypto
import CryptoExtras
import Documents
import Testing
import WebTokens

@Suite struct PrivateWebKeyTests {
    @Test func thePublishedKeyVerifiesWhatThePrivateOneSigns() throws {
        let texts = [
            "ES256": P256.Signing.PrivateKey().pemRepresentation,
            "ES384": P384.Signing.PrivateKey().pemRepresentation,
            "RS256": try _RSA.Signing.PrivateKey(keySize: .bits2048).pemRepresentation,
        ]
        for (name, text) in texts {
            let key = try PrivateWebKey(pem: text)
            #expect(key.algorithm.rawValue == name)
            #expect(try PrivateWebKey(pem: key.pem).id == key.id)
            let signed = try WebKey(key.algorithm, privateKey: key.pem)
                .sign(Bytes("{}".utf8), header: [:])
            let token = try #require(WebToken(signed))
            #expect(WebKey(key.algorithm, published: key.published)?.hasSigned(token) == true)
        }
        #expect(throws: (any Error).self) { try PrivateWebKey(pem: "text") }
    }
}
