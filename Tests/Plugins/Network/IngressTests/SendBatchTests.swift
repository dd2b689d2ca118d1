import Basics
import Glibc
import Ingress
import NIOCore
import Testing

@Suite(.enabled(if: SendBatch().isOpen, "the kernel does not allow io_uring"))
struct SendBatchTests {
    /// Two connected sockets with a small buffer.
    private final class Pair {
        private var ends: [CInt] = [0, 0]

        init() throws {
            let type = CInt(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
            try #require(unsafe socketpair(AF_UNIX, type, 0, &ends) == 0)
            var bytes: CInt = 1
            try #require(unsafe setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &bytes, 4) == 0)
        }

        deinit { for end in ends { close(end) } }

        var sender: CInt { ends[0] }

        func stopReading() { shutdown(ends[1], CInt(SHUT_RD)) }

        func drain() -> Bytes {
            var bytes = Bytes(repeating: 0, count: 1 << 16)
            return Bytes(bytes.prefix(max(0, unsafe recv(ends[1], &bytes, 1 << 16, 0))))
        }
    }

    @Test(arguments: UInt64(0)..<3)
    func `Full, closed and ready sockets take what a single send gives them`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let batch = SendBatch()
        let pairs: [(batched: Pair, plain: Pair)] = try (0..<SendBatch.messagesMax + 6).map { _ in
            (try Pair(), try Pair())
        }
        var shortSends: Int = 0
        for round in 0..<20 {
            var expected: [Int] = []
            for (index, (batched, plain)) in pairs.enumerated() {
                if random.chance(1, in: 100) {
                    for pair in [batched, plain] { pair.stopReading() }
                }
                if random.chance(1, in: 3) { #expect(batched.drain() == plain.drain()) }
                let size: Int = random.chance(1, in: 30) ? 4097 : 1 + random.below(4096)
                let bytes = Bytes(repeating: UInt8(round + index), count: size)
                let fits: Bool = size <= 4096 && expected.count < SendBatch.messagesMax
                #expect(batch.add(ByteBuffer(bytes: bytes), for: batched.sender) == fits)
                guard fits else { continue }
                expected.append(max(0, unsafe send(plain.sender, bytes, size, CInt(MSG_NOSIGNAL))))
                if expected.last != size { shortSends += 1 }
            }
            #expect(batch.submit() == expected)
        }
        for (batched, plain) in pairs { #expect(batched.drain() == plain.drain()) }
        #expect(shortSends > 0)
    }
}
