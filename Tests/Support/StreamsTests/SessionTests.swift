import HTTP
import NIOCore
import NIOPosix
import Streams
import Testing

let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

@Suite(.timeLimit(.minutes(5)))
struct SessionTests {
    @Test func handshakeOfRFC6455() throws {
        let offer: HTTPHeaders = [
            "upgrade": "WebSocket", "sec-websocket-version": "13", "authorization": "Bearer x",
            "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==",
            "sec-websocket-protocol": "base64url.bearer.authorization.k8s.io.eA, b,a",
        ]
        let passed: HTTPHeaders = Handshake.tunnelled(offer)
        #expect(passed["sec-websocket-protocol"] == "b, a")
        #expect(passed["authorization"] == nil)
        let handshake = try Handshake(passed, webSocket: ["a", "b"], spdy: [])
        #expect(handshake.subprotocol == "b")
        #expect(handshake.headers["sec-websocket-accept"] == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")
    }

    @Test func fragmentsAroundAPingAreUnmaskedInPieces() async throws {
        let (client, server) = try await ByteStream.pair(group: group)
        defer { client.close() }
        let frames: [[UInt8]] = [
            [0x01, 0x85, 0x37, 0xfa, 0x21, 0x3d, 0x7f, 0x9f, 0x4d, 0x51, 0x58],
            [0x89, 0x81, 0, 0, 0, 0, 7], [0x80, 0x81, 0, 0, 0, 0, 0x21], [0x88, 0x80, 0, 0, 0, 0],
        ]
        try await client.write(ByteBuffer(bytes: frames.joined()))
        let socket = WebSocket(server)
        var text = ""
        while let part = try await socket.read(upTo: 3) { text += String(buffer: part) }
        #expect(text == "Hello!")
        let pong: [UInt8] = [0x8a, 1, 7]
        #expect(try await client.read(upTo: 3) == ByteBuffer(bytes: pong))
    }

    static let badWebSocket: [[UInt8]] = [
        [0x82, 0], [0x83, 0x80], [0xc2, 0x80], [0x89, 0xfe, 1, 0, 0, 0, 0, 0],
        [0x82, 0xff, 0xff, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0],
    ]

    @Test(arguments: badWebSocket)
    func malformedWebSocketFramesAreRejected(frame: [UInt8]) async throws {
        let (client, server) = try await ByteStream.pair(group: group)
        defer { client.close() }
        try await client.write(ByteBuffer(bytes: frame))
        let error = await #expect(throws: HTTPError.self) { try await WebSocket(server).read() }
        #expect(error?.code == .protocolViolation)
    }

    static let badSPDY: [[UInt8]] = [
        [0x80, 2, 0, 1, 0, 0, 0, 0], [0x80, 3, 0, 1, 0, 0xff, 0xff, 0xff],
        [0x80, 3, 0, 1, 0, 0, 0, 0],
        [0x80, 3, 0, 1, 0, 0, 0, 10, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0],
        [0x80, 3, 0, 1, 0, 0, 0, 12, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 9, 9],
    ]

    @Test(arguments: badSPDY)
    func malformedSPDYFramesEndTheSession(frame: [UInt8]) async throws {
        let (client, server) = try await ByteStream.pair(group: group)
        try await client.write(ByteBuffer(bytes: frame))
        let offer: HTTPHeaders = [
            "upgrade": "SPDY/3.1", "x-stream-protocol-version": "portforward.k8s.io",
        ]
        let session = try PortForwardSession(offer, ports: []) { _ in throw CancellationError() }
        await session.run(on: server)
        server.close()
        #expect(try await client.read() == nil)
    }
}
