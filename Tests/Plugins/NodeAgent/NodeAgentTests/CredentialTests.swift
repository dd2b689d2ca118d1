import AgentCore
import Basics
import Documents
import Host
import Kinds
import NodeAgent
import Objects
import PodRuntime
import Testing

@Suite final class CredentialTests {
    private let directory = "/tmp/martlet-private-\(UInt64.random(in: .min ... .max))"

    deinit { Files.remove(directory) }

    private func login(_ password: String, secret: String = "") throws -> RegistryLogin {
        let config: JSON = ["auths": ["r.test": ["username": "u", "password": .string(password)]]]
        let data: JSON = [".dockerconfigjson": .string(Base64.encode(config.bytes()))]
        return try #require(
            RegistryLogin.entries(
                of: Object(
                    kind: .secret, json: ["data": data, "metadata": ["uid": .string(secret)]]))?
                .first)
    }

    private var image: RuntimeImage {
        var image = RuntimeImage(id: "sha256:1")
        (image.tags, image.digests) = (["r.test/web:2"], ["r.test/web@sha256:2"])
        return image
    }

    @Test func `An image is private until the registry has given it to anyone`() throws {
        let images = PrivateImages(directory: directory)
        #expect(try images.holders(of: image) == nil)
        try images.allow(login("a"), toUse: image.id)
        #expect(try images.holders(of: image) == [login("a").fingerprint])
        #expect(try login("a").fingerprint != login("b").fingerprint)
        try images.allow(nil, toUse: image.id)
        #expect(try images.holders(of: image) == nil)
    }

    @Test(arguments: ["r.test/web:2", "r.test/web:3@sha256:2"])
    func `A pull that was cut short leaves its image to nobody`(name: String) throws {
        try PrivateImages(directory: directory).beginPull(of: name)
        let next = PrivateImages(directory: directory)
        #expect(try next.holders(of: image) == [])
        try next.beginPull(of: name)
        next.endPull(of: name, isAbandoned: false)
        #expect(try Files.entries(directory).isEmpty)
    }

    @Test func `A Secret keeps its images when its password changes`() throws {
        let images = PrivateImages(directory: directory)
        try images.allow(login("a", secret: "s1"), toUse: image.id)
        let holders = Set(try #require(try images.holders(of: image)))
        #expect(try !holders.isDisjoint(with: login("b", secret: "s1").proofs))
        #expect(try !holders.isDisjoint(with: login("a", secret: "s2").proofs))
        #expect(try holders.isDisjoint(with: login("b", secret: "s2").proofs))
    }

    @Test func `An open image stays open when a pull with a login gives it another name`() throws {
        let images = PrivateImages(directory: directory)
        var (before, closed) = (image, RuntimeImage(id: "sha256:9"))
        (before.tags, before.digests, closed.tags) = (
            ["docker.io/library/web:1"], [], ["r.test/x:1"]
        )
        try images.allow(login("a"), toUse: closed.id)
        #expect(try images.beginPull(of: "r.test/web:2", present: [before, closed]) == [image.id])
        #expect(try images.holders(of: image) == nil)
    }

    @Test func `An import opens an image whose pull was cut short`() throws {
        let images = PrivateImages(directory: directory)
        try images.beginPull(of: "r.test/web:2")
        try images.open(image)
        #expect(try images.holders(of: image) == nil)
    }

    @Test func `A token is renewed when its ServiceAccount is another one`() async throws {
        let calls = Locked(0)
        let tokens = ServiceAccountTokens { _, _ in
            let call: Int = calls.withLock { exchange(&$0, with: $0 + 1) }
            let claims: JSON = ["kubernetes.io": ["serviceaccount": ["uid": .string("sa-\(call)")]]]
            let payload: String = Base64.encode(claims.bytes()).filter { $0 != "=" }
            let expiry: JSON = .string(WallTime(seconds: 9_000).rfc3339)
            return [
                "status": ["token": .string("e30.\(payload).AA"), "expirationTimestamp": expiry]
            ]
        }
        let volume: JSON = ["projected": ["sources": [["serviceAccountToken": ["path": "t"]]]]]
        let pod: Object = PodBuilder.pod("p", more: ["volumes": [volume]])
        for (account, count) in [("sa-0", 1), ("sa-0", 1), ("sa-1", 2), ("sa-1", 2)] {
            tokens.renew(for: pod.uid, unlessIssuedTo: account)
            _ = try await tokens.current(for: pod, now: WallTime(seconds: 1))
            #expect(calls.withLock { $0 } == count)
        }
    }

    @Test func `Binary data becomes no variable`() throws {
        let map = Object(kind: .configMap, json: ["data": ["A": "1"], "binaryData": ["B": "AA=="]])
        let sources = ConfigSources([.init(.configMap, "m"): map])
        let facts: PodFacts = PodBuilder.facts(PodBuilder.pod("p"))
        let all = try ContainerEnvironment(
            container: ["envFrom": [["configMapRef": ["name": "m"]]]], facts: facts,
            sources: sources)
        #expect(all.variables.map(\.name) == ["A"])
        let key: JSON = ["name": "B", "valueFrom": ["configMapKeyRef": ["name": "m", "key": "B"]]]
        #expect(throws: RuntimeError.self) {
            try ContainerEnvironment(container: ["env": [key]], facts: facts, sources: sources)
        }
    }
}
