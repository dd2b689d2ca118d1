import Basics
import Dispatch
import Documents
import HTTP
import Ingress
import IngressRoutes
import NIOCore
import NIOPosix
import Objects
import Testing

/// How new routes reach the proxy's event loops.
@Suite(.timeLimit(.minutes(2)))
struct PublicationTests {
    private func status(_ client: HTTPClientConnection) async throws -> Int {
        try await client.request(HTTPClientRequest(target: "/")).status
    }

    /// A route without a Service answers 503 for an Ingress and 500 for a Gateway.
    @Test(arguments: [(false, true), (false, false), (true, true), (true, false)])
    func `Once one connection has seen a change, the others see it too`(
        isGateway: Bool, isAdded: Bool
    ) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 3)
        let proxy = Proxy(group: group, log: .silent)
        let listener = try await proxy.listen(host: "127.0.0.1", port: 0, isTLS: false)
        let port = try #require(listener.localAddress?.port)
        @Sendable func publish(hasRoute: Bool) async {
            guard isGateway else {
                let objects = hasRoute ? [ingress("i", ["defaultBackend": backend("s")])] : []
                return await proxy.update(makePlan(objects).router)
            }
            var parent = gateway("g")
            parent.spec.updateEach("listeners") { $0["port"] = .integer(Int64(port)) }
            var host = ListenerHost()
            host.ingressPorts[port] = false
            let routes =
                hasRoute ? [route("r", on: "g", backends: [["name": "s", "port": 80]])] : []
            await proxy.update(GatewayPlan([parent] + routes, host: host).router)
        }
        let routed = isGateway ? 500 : 503
        let (old, new) = isAdded ? (404, routed) : (routed, 404)
        await publish(hasRoute: !isAdded)
        try await listener.setOption(.autoRead, value: true).get()

        // The loops take connections in turn, so each gets one.
        var clients: [HTTPClientConnection] = []
        for index in 0..<3 {
            clients.append(
                try await HTTPClientConnection.connect(
                    host: "127.0.0.1", port: port, group: MultiThreadedEventLoopGroup.singleton))
            #expect(try await status(clients[index]) == old)
        }
        let gate = DispatchSemaphore(value: 0)
        await withCheckedContinuation { stalled in
            Array(group.makeIterator())[1].execute {
                stalled.resume()
                gate.wait()
            }
        }
        try await withThrowingTaskGroup(of: HTTPClientConnection.self) { answered in
            for client in clients {
                answered.addTask {
                    _ = try await status(client)
                    return client
                }
            }
            let free = try await [answered.next(), answered.next()].compactMap { $0 }
            async let published: Void = publish(hasRoute: isAdded)
            var turn = 0
            while try await status(free[turn % 2]) == old { turn += 1 }
            for client in free { #expect(try await status(client) == new) }
            gate.signal()
            await published
            try await answered.waitForAll()
        }
        for client in clients {
            #expect(try await status(client) == new)
            client.close()
        }
        try await listener.close().get()
        await proxy.drain()
        try await group.shutdownGracefully()
    }
}
