import HTTP
import NIOCore
import NIOPosix
import Testing

@Suite(.timeLimit(.minutes(5)))
struct AddressDialTests {
    private func outcome(_ opened: EventLoopFuture<any Channel>) async -> String {
        do {
            let channel = try await opened.get()
            defer { channel.close(promise: nil) }
            return "connected to \(channel.remoteAddress?.port ?? 0)"
        } catch {
            return ConnectFailure.text(error)
        }
    }

    @Test(arguments: ["127.0.0.1", "127.0.0.2", "127.1", "::ffff:127.0.0.1", "localhost"])
    func `A dial without the resolver ends as one with it`(host: String) async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let server = try await ServerBootstrap(group: group).bind(host: "127.0.0.1", port: 0).get()
        let port = try #require(server.localAddress?.port)
        let plain = await outcome(ClientBootstrap(group: group).connect(host: host, port: port))
        let quick = ClientBootstrap(group: group).connect(addressOrName: host, port: port)
        #expect(await outcome(quick) == plain)
        if host == "127.0.0.1" { #expect(plain == "connected to \(port)") }
        if host == "127.0.0.2" { #expect(plain == "connect: connection refused") }
        try await server.close().get()
    }
}
