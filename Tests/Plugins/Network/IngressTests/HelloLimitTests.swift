import Ingress
import IngressRoutes
import NIOCore
import NIOEmbedded
import Testing

struct HelloLimitTests {
    /// Sends twice the limit after the answer, if there is one.
    private func outcome(after answer: String?) throws -> (passed: Int, isOpen: Bool) {
        let channel = EmbeddedChannel(handler: HelloLimit())
        try channel.connect(to: SocketAddress(ipAddress: "192.0.2.1", port: 443)).wait()
        if let answer {
            try channel.writeOutbound(ByteBuffer(string: answer))
            #expect(try channel.readOutbound() == ByteBuffer(string: answer))
        }
        var passed = 0
        for _ in 0..<8 where channel.isActive {
            try channel.writeInbound(ByteBuffer(repeating: 0, count: HelloLimit.bytesMax / 4))
            passed += try channel.readInbound(as: ByteBuffer.self)?.readableBytes ?? 0
        }
        return (passed, channel.isActive)
    }

    @Test(arguments: [nil, ""] as [String?])
    func `A client that sends too much before the answer is closed`(answer: String?) throws {
        #expect(try outcome(after: answer) == (HelloLimit.bytesMax, false))
    }

    @Test func `There is no limit after the answer`() throws {
        #expect(try outcome(after: "hello") == (2 * HelloLimit.bytesMax, true))
    }
}
