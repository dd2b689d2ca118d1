import Basics
import Documents
import EtcdAPI
import EtcdMessages
import HTTP
import NIOCore
import Store
import Testing

struct GatewayLinesTests {
    private func response(events count: Int) -> Bytes {
        var response = WatchStreamResponse(header: ResponseHeader(), watchID: 7)
        response.events = (0..<count).map { number in
            let state = KeyValue(
                key: Bytes("abc".utf8), value: [], createRevision: 0,
                modRevision: Int64(number + 1), version: 0)
            return Event(kind: .put, keyValue: state)
        }
        return response.protobufBytes
    }

    private func line(events count: Int) -> String {
        let events = (0..<count).map { #"{"kv":{"key":"YWJj","mod_revision":"\#($0 + 1)"}}"# }
        let list = count == 0 ? "" : #","events":[\#(events.joined(separator: ","))]"#
        return #"{"result":{"header":{},"watch_id":"7"\#(list)}}"# + "\n"
    }

    @Test(arguments: UInt64(0)..<6)
    func `Each message is one line, however its bytes are cut`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var lines = GatewayLines(try #require(GatewayRoute.all["/v3/watch"]))
        let counts = [0, 1, 6000, random.below(40), 0]
        var (stream, text) = (ByteBuffer(), Bytes())
        for count in counts { stream.writeGRPCMessage(response(events: count)) }
        while stream.readableBytes > 0 {
            let count = 1 + random.below([4, 300, 100_000][random.below(3)])
            let part = stream.readSlice(length: min(count, stream.readableBytes))
            text += try lines.add(try #require(part))
        }
        #expect(String(decoding: text, as: UTF8.self) == counts.map(line).joined())
        #expect(!lines.isInsideLine)
    }

    @Test func `A long message is told before its end, and a short one is not`() throws {
        for (count, isTold) in [(20_000, true), (20, false)] {
            var lines = GatewayLines(try #require(GatewayRoute.all["/v3/watch"]))
            var stream = ByteBuffer()
            stream.writeGRPCMessage(response(events: count))
            stream.moveWriterIndex(to: stream.writerIndex - 1)
            let text = try lines.add(stream)
            #expect(isTold ? text.count > line(events: count - 2).utf8.count : text.isEmpty)
            #expect(lines.isInsideLine == isTold)
        }
    }
}
