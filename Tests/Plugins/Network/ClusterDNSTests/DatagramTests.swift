import Basics
import ClusterDNS
import ClusterView
import Logging
import NIOCore
import NetworkBudget
import Testing

import class NIOPosix.DatagramBootstrap
import class NIOPosix.MultiThreadedEventLoopGroup

/// The server's UDP port, between real sockets.
@Suite(.timeLimit(.minutes(1)))
struct DatagramTests {
    private typealias Datagram = AddressedEnvelope<ByteBuffer>
    private typealias Client = NIOAsyncChannel<Datagram, Datagram>

    private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    private let zone = ClusterZone(serverAddress: IPAddress(v4: 1), ranges: [])

    /// Some are answered at once, some are forwarded, and some are ignored.
    private func request(id: Int, _ random: inout SeededRandom) throws -> Bytes {
        let names: [String] = ["ns.dns.cluster.local", "missing.cluster.local", "out.test"]
        var message = DNSMessage()
        message.id = UInt16(id)
        message.questions = [DNSRecord(try #require(DNSName(names[random.below(3)])), .a)]
        if random.chance(1, in: 8) { message.flags = .response }
        let bytes: Bytes = try #require(message.wire)
        if random.chance(1, in: 8) { return Bytes(bytes.prefix(random.below(bytes.count))) }
        return random.chance(1, in: 30) ? bytes + Bytes(repeating: 0, count: 3000) : bytes
    }

    /// The reply of a server without upstream servers.
    private func plainReply(to bytes: Bytes) -> Bytes? {
        var resolver = Resolver(zone: zone)
        let request = Resolver.Request(Bytes(bytes.prefix(2048)))
        var step: Resolver.Step = resolver.respond(to: request)
        if case .forward(let query) = step {
            step = resolver.resume(
                request, query: query, response: DNSMessage(status: .serverFailure))
        }
        guard case .reply(let reply) = step else { return nil }
        return reply
    }

    @Test(arguments: [1, 2, 32, 33, 100])
    func `Each client of a burst gets the replies that single requests get`(count: Int) async throws
    {
        var random = SeededRandom(seed: UInt64(count))
        let plugin: DNSPlugin = try await .start(
            address: IPAddress(v4: 0x7f00_0001), port: 0, zone: zone, memory: SharedBudget(),
            first: (ClusterView(kinds: []), []), loop: loop, upstreams: { [] }, log: .silent)
        let server: SocketAddress = try #require(plugin.udpAddress)
        var clients: [Client] = []
        for _ in 0..<3 {
            clients.append(
                try await DatagramBootstrap(group: loop).bind(host: "127.0.0.1", port: 0) {
                    channel in
                    channel.eventLoop.makeCompletedFuture {
                        try Client(wrappingChannelSynchronously: channel)
                    }
                })
        }
        let burst: [(client: Int, bytes: Bytes)] = try (0..<count).map {
            (random.below(clients.count), try request(id: $0, &random))
        }
        // The server shares the loop, so all requests wait when it reads the first.
        try await loop.submit { [clients] in
            for (index, bytes) in burst {
                clients[index].channel.writeAndFlush(
                    Datagram(remoteAddress: server, data: ByteBuffer(bytes: bytes)), promise: nil)
            }
        }.get()
        for (index, client) in clients.enumerated() {
            let expected: [Bytes] = burst.filter { $0.client == index }.compactMap {
                plainReply(to: $0.bytes)
            }
            let replies: [Bytes] = try await client.executeThenClose { inbound, _ in
                try await inbound.prefix(expected.count).reduce([]) {
                    $0 + [Bytes(buffer: $1.data)]
                }
            }
            #expect(Set(replies) == Set(expected))
        }
        await plugin.stop()
    }
}
