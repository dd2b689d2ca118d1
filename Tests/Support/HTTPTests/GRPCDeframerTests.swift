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
            return (0..<count).map { UInt8((number + $0) % 251) }
        }
        var stream = ByteBuffer()
        for message in messages { stream.writeGRPCMessage(message) }
        let start = random.below(4000)
        let findBulk: GRPCDeframer.BulkFinder = { _, count in
            start..<(seed % 4 == 1 ? count : (start + count) / 2)
        }
        var deframer = GRPCDeframer(
            messageBytesMax: 40_000, findBulk: seed % 2 == 1 ? findBulk : nil)
        var found = [Bytes]()
        while stream.readableBytes > 0 {
            let count = 1 + random.below([3, 100, 50_000][random.below(3)])
            let part = stream.readSlice(length: min(count, stream.readableBytes))
            deframer.append(try #require(part))
            // A caller need not take what is ready before it appends more.
            guard random.below(4) > 0 || stream.readableBytes == 0 else { continue }
            while var message = try deframer.next() {
                let bulk = deframer.takeBulk()
                #expect(bulk.isEmpty == (seed % 2 == 0 || message.count + bulk.count < 4096))
                if !bulk.isEmpty { message.insert(contentsOf: bulk, at: start) }
                found.append(message)
            }
        }
        #expect(found == messages)
    }
}
