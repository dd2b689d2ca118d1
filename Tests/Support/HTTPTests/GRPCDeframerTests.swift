import Basics
import HTTP
import NIOCore
import Testing

struct GRPCDeframerTests {
    @Test(arguments: UInt64(0)..<40)
    func `Messages come out whole however their bytes are cut`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let messages = (0..<12).map { number in
            let count = random.below([1, 6, 300, 40_000][random.below(4)])
            return Bytes(repeating: UInt8(number), count: count / 2)
                + Bytes(repeating: 255 - UInt8(number), count: count - count / 2)
        }
        var stream = ByteBuffer()
        for message in messages { stream.writeGRPCMessage(message) }
        var deframer = GRPCDeframer(messageBytesMax: 40_000)
        var found = [Bytes]()
        while stream.readableBytes > 0 {
            let count = 1 + random.below([3, 100, 50_000][random.below(3)])
            let part = stream.readSlice(length: min(count, stream.readableBytes))
            deframer.append(try #require(part))
            // A caller need not take what is ready before it appends more.
            guard random.below(4) > 0 || stream.readableBytes == 0 else { continue }
            while let message = try deframer.next() { found.append(message) }
        }
        #expect(found == messages)
    }
}
