import Basics
import Glibc
import Replica
import TestSupport
import Testing

@Suite struct WritebackTests {
    private let piece = FileGrowth.pieceBytes
    private let lag = Writeback.lagBytes

    private func time(_ looks: UInt64) -> MonotonicTime {
        MonotonicTime(nanoseconds: 0).advanced(milliseconds: looks * Writeback.lookMilliseconds)
    }

    @Test func `The file is looked at a few times a second, and its newest part is left alone`()
        async throws
    {
        let written = Locked<[Range<Int64>]>([])
        let writeback = Writeback { pieces in written.withLock { $0 += pieces } }
        var looks = 0
        func advance(_ now: MonotonicTime, _ bytes: Int64?) {
            writeback.advance(now: now) {
                looks += 1
                return bytes
            }
        }
        advance(time(0), nil)
        advance(time(0), 0)
        advance(time(0).advanced(milliseconds: Writeback.lookMilliseconds - 1), 100 * lag)
        #expect(looks == 2)
        advance(time(1), lag + piece - 1)
        advance(time(2), lag + piece)
        #expect(looks == 4)
        let pieces = try await eventually("a write") {
            written.withLock { $0.isEmpty ? nil : $0 }
        }
        #expect(pieces == [0..<piece])
    }

    @Test func `A stalled disk holds up no caller, and what grew meanwhile is written next`()
        async throws
    {
        let calls = Locked<[[Range<Int64>]]>([])
        let isStalled = Locked(true)
        defer { isStalled.withLock { $0 = false } }
        let writeback = Writeback { pieces in
            calls.withLock { $0.append(pieces) }
            while isStalled.withLock({ $0 }) { usleep(1000) }
        }
        writeback.advance(now: time(0)) { lag }
        writeback.advance(now: time(1)) { lag + piece }
        for look in UInt64(2)..<10 {
            writeback.advance(now: time(look)) {
                Issue.record("a second write could begin")
                return lag + 2 * piece
            }
        }
        isStalled.withLock { $0 = false }
        let all = try await eventually("the second write") {
            writeback.advance(now: time(10)) { lag + 3 * piece }
            return calls.withLock { $0.count < 2 ? nil : $0 }
        }
        #expect(all == [[0..<piece], [piece..<2 * piece, 2 * piece..<3 * piece]])
    }

    @Test func `Writing stops at the first failure, and neither makes nor changes a file`() {
        let directory = TemporaryDirectory()
        defer { withExtendedLifetime(directory) {} }
        let path = directory.path + "/data"
        #expect(Writeback.write([0..<piece], of: path) == 0)
        let descriptor = unsafe open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        defer { close(descriptor) }
        #expect(unsafe write(descriptor, "content", 7) == 7)
        // The file may have been replaced by a shorter one.
        #expect(Writeback.write([0..<piece, piece..<2 * piece], of: path) == 2)
        #expect(Writeback.write([0..<piece, -piece..<0, 0..<piece], of: path) == 1)
        #expect(lseek(descriptor, 0, SEEK_END) == 7)
    }
}
