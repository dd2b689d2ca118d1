import Basics
import HTTP
import NIOCore
import Streams
import Testing

/// Ends its output first and reports the error later, as containerd does.
private final class RefusingPort: RuntimeChannels, @unchecked Sendable {
    // Sendable because one task receives.
    private var messages: AsyncStream<ChannelMessage>.Iterator
    private let feed: AsyncStream<ChannelMessage>.Continuation

    init() {
        let (stream, feed) = AsyncStream.makeStream(of: ChannelMessage.self)
        messages = stream.makeAsyncIterator()
        self.feed = feed
        feed.yield(ChannelMessage(ChannelID.output, nil))
    }

    func receive() async -> ChannelMessage? { await messages.next() }
    func close() { feed.finish() }

    func send(_ message: ChannelMessage) {
        feed.yield(ChannelMessage(ChannelID.status, ByteBuffer(string: "refused")))
        feed.yield(ChannelMessage(ChannelID.status, nil))
    }
}

@Suite(.timeLimit(.minutes(5)))
struct PortForwardTests {
    @Test func anErrorArrivesAfterTheClientHasResetTheDataStream() async throws {
        let (client, server) = try await ByteStream.pair(group: group)
        let offer: HTTPHeaders = [
            "upgrade": "SPDY/3.1", "x-stream-protocol-version": "portforward.k8s.io",
        ]
        let session = try PortForwardSession(offer, ports: []) { _ in RefusingPort() }
        let serving = Task { await session.run(on: server) }
        func control(_ type: UInt16, _ id: UInt32, _ rest: ByteBuffer) async throws {
            var frame = ByteBuffer()
            frame.writeMultipleIntegers(UInt16(0x8003), type, UInt32(rest.readableBytes + 4), id)
            frame.writeImmutableBuffer(rest)
            try await client.write(frame)
        }
        var received: [UInt8] = []
        func readToEnd(of id: UInt8) async throws {
            while !received.contains([0, 0, 0, id, 1, 0, 0, 0]) {
                received += try #require(try await client.read()).readableBytesView
            }
        }
        for (id, type): (UInt32, String) in [(1, "error"), (3, "data")] {
            var rest = ByteBuffer(repeating: 0, count: 6)
            rest.writeSPDYHeaders(
                ["streamtype": type, "port": "9", "requestid": "0"], isFirst: id == 1)
            try await control(1, id, rest)
        }
        try await readToEnd(of: 3)
        try await control(3, 3, ByteBuffer(integer: UInt32(5)))
        try await readToEnd(of: 1)
        #expect(received.contains("refused".utf8))
        client.close()
        await serving.value
        server.close()
    }
}
