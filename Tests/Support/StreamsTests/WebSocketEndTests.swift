import NIOCore
import Streams
import Testing

@Test(arguments: [1, 3, 100, 100_000])
func `The close frame is found however the bytes are divided`(size: Int) {
    // The payloads look like close frames.
    var bytes: [UInt8] = [0x82, 2, 0x88, 0, 0x8a, 0]
    bytes += [0x82, 126, 1, 0] + Array(repeating: 0x88, count: 256)
    bytes += [0x82, 127, 0, 0, 0, 0, 0, 1, 0, 0] + Array(repeating: 0x88, count: 65536)
    bytes += [0x88, 2, 3, 0xe8]
    var end = WebSocketEnd()
    let answers = stride(from: 0, to: bytes.count, by: size).map {
        end.isReached(after: ByteBuffer(bytes: bytes[$0...].prefix(size)))
    }
    #expect(answers.firstIndex(of: true) == answers.count - 1)
}
