import Basics
import Documents
import Testing
import WebTokens

/// The tokens were signed with Python's `hmac` and `cryptography`.
struct WebKeyTests {
    private let published: JSON = [
        "kty": "EC", "crv": "P-256", "x": "qva_l7emogxCkXIBTAV1s2qEgzZ5Yi3KLmSEGql8j7A",
        "y": "JcP6rT4evDf6ad1rYgXHfLtvre84cbpEN7fmXLjfGbI",
    ]
    private let content = "eyJhbGciOiJFUzI1NiJ9.eyJhIjoxfQ"
    private let signature =
        "b2DUVSUeJjIYYCPU-FBT1tJ3S9Ip76kDVafdN-oRWwhrrxlQnrlc6Qc0CjeNn2D6criigtRP_i7P8f6jhIhWjQ"

    @Test func `A secret shorter than the hash gives the standard signature`() throws {
        let (head, body) = ("eyJhbGciOiJIUzI1NiIsImtpZCI6ImFiY2RlZiJ9", "eyJhIjoxfQ")
        let code = "zZMJ_d7oEYtH_vVkzEZz8aHzVz2We8ebNOvD-rmPppE"
        let key = try WebKey(.hs256, privateKey: "0123456789abcdef")
        let payload = Bytes(#"{"a":1}"#.utf8)
        #expect(try key.sign(payload, header: ["kid": "abcdef"]) == "\(head).\(body).\(code)")
        #expect(
            try key.sign(payload, header: ["kid": "abcdef"], isDetached: true) == "\(head)..\(code)"
        )
    }

    @Test func `Every byte of a secret counts`() throws {
        let (one, other) = (try WebKey(.hs256, secret: [0x82]), try WebKey(.hs256, secret: [0x83]))
        let token = try #require(WebToken(try one.sign(Bytes("{}".utf8), header: [:])))
        #expect(one.hasSigned(token) && !other.hasSigned(token))
    }

    @Test func `A published key verifies its own signature, whole, and cannot sign`() throws {
        let key = try #require(WebKey(.es256, published: published))
        func accepts(_ text: String) -> Bool { WebToken(text).map(key.hasSigned) == true }
        #expect(accepts(content + "." + signature))
        for length in 0..<signature.count {
            #expect(!accepts(content + "." + signature.prefix(length)))
        }
        let claims = Base64URL.encode(#"{"a":2}"#.utf8)
        #expect(!accepts("\(content.prefix { $0 != "." }).\(claims).\(signature)"))
        #expect(throws: (any Error).self) { try key.sign([], header: [:]) }
    }

    @Test func `A published key serves only the algorithm and use that it names`() {
        #expect(
            WebKey.Algorithm.allCases.filter { WebKey($0, published: published) != nil } == [.es256]
        )
        for (name, value) in [("use", "enc"), ("alg", "ES384"), ("x", ""), ("y", "AAAA")] {
            var json = published
            json[name] = .string(value)
            #expect(WebKey(.es256, published: json) == nil, "\(name)")
        }
        for modulus in ["", "AA", "AQAB", "!"] {
            let json: JSON = ["kty": "RSA", "n": .string(modulus), "e": "AQAB"]
            #expect(WebKey(.rs256, published: json) == nil, "\(modulus)")
        }
    }

    @Test func `Keys are made although every thread of the pool makes one`() async throws {
        try await withThrowingTaskGroup(of: WebKey.self) { tasks in
            for _ in 0..<256 { tasks.addTask { try WebKey(.hs512, privateKey: "secret") } }
            for try await key in tasks { #expect(key.algorithm == .hs512) }
        }
    }
}
