import Basics
import Documents
import HTTP
import NIOCore
import Streams
import Testing

struct SessionTrackerTests {
    private func spdy(_ id: UInt32, _ text: String?) -> [UInt8] {
        var frame = ByteBuffer()
        frame.writeMultipleIntegers(id, UInt32(text?.utf8.count ?? 1 << 24))
        return Array(buffer: frame) + Array((text ?? "").utf8)
    }

    private func opening(_ id: UInt32, _ type: String) -> [UInt8] {
        var payload = ByteBuffer(integer: id)
        payload.writeRepeatingByte(0, count: 6)
        payload.writeSPDYHeaders(["streamtype": type], isFirst: id == 1)
        return [0x80, 3, 0, 1, 0, 0, 0, UInt8(payload.readableBytes)] + Array(buffer: payload)
    }

    private func pieces(_ bytes: [UInt8], _ random: inout SeededRandom) -> [ByteBuffer] {
        var (rest, all) = (bytes[...], [ByteBuffer]())
        while !rest.isEmpty {
            let count = 1 + random.below(40)
            all.append(ByteBuffer(bytes: rest.prefix(count)))
            rest = rest.dropFirst(count)
        }
        return all
    }

    private func webSocket(_ kind: SessionKind, _ name: String) -> SessionTracker {
        SessionTracker(kind, response: ["upgrade": "WebSocket", "sec-websocket-protocol": name])
    }

    /// Checks that after each piece exactly the complete frames have been passed on.
    private func pass(
        _ frames: [[UInt8]], through tracker: inout SessionTracker, _ random: inout SeededRandom
    ) {
        let all = Array(frames.joined())
        let ends = (0...frames.count).map { frames.prefix($0).joined().count }
        var (given, passed) = (0, [UInt8]())
        for piece in pieces(all, &random) {
            given += piece.readableBytes
            passed += Array(buffer: tracker.send(piece) ?? ByteBuffer())
            #expect(passed.count == ends.last { $0 <= given })
        }
        #expect(passed == all)
    }

    @Test(arguments: 0..<20 as Range<UInt64>)
    func `A SPDY client is told on its error stream, unless it has a result`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var tracker = SessionTracker(
            .command,
            response: ["upgrade": "SPDY/3.1", "x-stream-protocol-version": "v2.channel.k8s.io"])
        let ping: [UInt8] = [0x80, 3, 0, 6, 0, 0, 0, 4, 0, 0, 0, 3]
        let input = [
            opening(1, "stdin"), spdy(1, "in"), ping, opening(3, "error"), opening(5, "stdout"),
        ]
        for piece in pieces(Array(input.joined()), &random) { tracker.receive(piece) }
        let rows = (0..<9).map { _ in spdy(5, String(repeating: "x", count: random.below(99))) }
        pass([spdy(3, " "), ping] + rows, through: &tracker, &random)
        let expected = spdy(3, "the stream was cut: why") + spdy(3, nil)
        #expect(Array(buffer: tracker.failure("why")) == expected)
        pass([spdy(3, seed % 2 == 0 ? nil : "failed")], through: &tracker, &random)
        #expect(tracker.failure("why").readableBytes == 0)
    }

    @Test(arguments: 0..<20 as Range<UInt64>)
    func `A WebSocket client gets one status and one close frame`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var tracker = webSocket(.command, "v5.channel.k8s.io")
        let long: [UInt8] = [0x82, 126, 1, 0, 1] + Array(repeating: 0x88, count: 255)
        let longer: [UInt8] = [0x82, 127, 0, 0, 0, 0, 0, 0, 0, 2, 1, 3]
        pass([[0x82, 1, 3], long, [0x8a, 0], longer], through: &tracker, &random)
        let frames = Array(buffer: tracker.failure("why"))
        let end = 2 + Int(frames[1])
        let status = try JSON.parse(Array(frames[3..<end]))
        #expect(frames[2] == 3)
        #expect(status["status"] == "Failure")
        #expect(status["message"] == "the stream was cut: why")
        #expect(Array(frames[end...].prefix(4)) == [0x88, 25, 3, 0xe8])
        pass([[0x82, 3, 3, 0x7b, 0x7d]], through: &tracker, &random)
        #expect(Array(buffer: tracker.failure("why")).starts(with: [0x88, 25, 3, 0xf3]))
        pass([[0x88, 2, 3, 0xe8]], through: &tracker, &random)
        #expect(tracker.failure("why").readableBytes == 0)
    }

    @Test(arguments: 0..<20 as Range<UInt64>)
    func `SPDY inside a WebSocket is told on its open error streams`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var tracker = webSocket(.portForward(ports: 0), "SPDY/3.1+portforward.k8s.io")
        func message(_ bytes: [UInt8]) -> [UInt8] { [0x82, UInt8(bytes.count)] + bytes }
        let spoken = [opening(1, "error"), opening(3, "data"), spdy(3, "in"), opening(5, "error")]
        var input: [UInt8] = []
        for piece in pieces(Array(spoken.joined()), &random) {
            let mask: [UInt8] = (0..<4).map { _ in UInt8(random.below(256)) }
            input += [0x82, 0x80 | UInt8(piece.readableBytes)] + mask
            input += Array(buffer: piece).enumerated().map { $1 ^ mask[$0 % 4] }
            input += [0x89, 0x81, 0, 0, 0, 0, 7]
        }
        for piece in pieces(input, &random) { tracker.receive(piece) }
        pass([message(spdy(3, "out")), message(spdy(1, nil))], through: &tracker, &random)
        let error: [UInt8] = spdy(5, "the stream was cut: why") + spdy(5, nil)
        #expect(Array(buffer: tracker.failure("why")) == message(error + spdy(3, nil)))
        pass([message(spdy(3, nil))], through: &tracker, &random)
        let closing: [UInt8] = message(error) + [0x88, 25, 3, 0xf3]
        #expect(Array(buffer: tracker.failure("why")).starts(with: closing))
    }

    @Test func `A long reason fits a close frame, and an endless frame is refused`() {
        var tracker = webSocket(.log, "binary.k8s.io")
        #expect(tracker.failure(String(repeating: "aé", count: 200)).readableBytes == 127)
        let head = tracker.send(ByteBuffer(bytes: [0x82, 127] + [UInt8](repeating: 255, count: 8)))
        let body = tracker.send(ByteBuffer(repeating: 0, count: 1 << 20))
        #expect(head?.readableBytes == 0)
        #expect(body == nil)
    }

    @Test(arguments: UInt64(1)...5)
    func `A proxied WebSocket may have long frames, and gets the reason only between frames`(
        seed: UInt64
    ) {
        var (random, tracker) = (SeededRandom(seed: seed), webSocket(.proxied, ""))
        let long: [UInt8] = [0x82, 126, 0x50, 0] + [UInt8](repeating: 0x88, count: 0x5000)
        let all: [UInt8] = [0x81, 1, 65] + long + [0x81, 2, 66, 67] + long
        let ends: Set<Int> = [0, 3, 3 + long.count, 7 + long.count, all.count]
        var passed: [UInt8] = []
        for piece in pieces(all, &random) {
            passed += Array(buffer: tracker.send(piece) ?? ByteBuffer())
            #expect((tracker.failure("why").readableBytes > 0) == ends.contains(passed.count))
        }
        #expect(passed == all)
    }
}
