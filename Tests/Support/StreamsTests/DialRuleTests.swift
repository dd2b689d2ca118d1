import Basics
import HTTP
import Streams
import Testing

@Suite(.timeLimit(.minutes(5)))
struct DialRuleTests {
    private let asRoot = DialRule(exempt: [])

    @Test(arguments: [
        "127.0.0.1", "127.64.0.1", "127.255.255.255", "0.0.0.0", "0.1.2.3", "169.254.1.1", "::",
        "::1", "::ffff:127.0.0.1", "::ffff:0.0.0.0", "::ffff:169.254.1.1", "fe80::1",
    ])
    func hostAddressesAreRefused(text: String) throws {
        let address = try #require(IPAddress(text))
        let rootless = DialRule(exempt: [try #require(IPNetwork("127.64.0.0/10"))])
        #expect(!asRoot.allows(address))
        #expect(rootless.allows(address) == (text == "127.64.0.1"))
        #expect(DialRule.unrestricted.allows(address))
    }

    @Test(arguments: ["10.244.0.2", "126.255.255.255", "128.0.0.0", "::ffff:10.0.0.1", "fd00::1"])
    func otherAddressesAreAllowed(text: String) throws {
        #expect(asRoot.allows(try #require(IPAddress(text))))
    }

    @Test(arguments: ["127.0.0.1", "localhost", "0.0.0.0", "127.1", "::ffff:127.0.0.1"])
    func noSpellingReachesALoopbackServer(host: String) async throws {
        let server = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, group: group,
            handler: AsyncHTTPHandler(bodyBytesMax: 0) { _, _ in })
        let error = await #expect(throws: HTTPError.self) {
            try await ByteStream.connect(host: host, port: server.port, rule: asRoot, group: group)
        }
        #expect(error?.message.hasSuffix("addresses are not allowed") == true)
        try await ByteStream.connect(
            host: "127.0.0.1", port: server.port, rule: .unrestricted, group: group
        ).close()
        await server.stop()
    }
}
