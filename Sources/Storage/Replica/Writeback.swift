package import Basics
import CMartlet
import Glibc
import Host
import Keyspace

/// Writes the new end of a growing keyspace file to disk in small pieces.
///
/// The kernel would write hundreds of megabytes at once, and the log's syncs would wait behind
/// them. No page is written early twice, and durability does not depend on any of this.
package final class Writeback: Sendable {
    package static let lookMilliseconds: UInt64 = 250
    /// The newest pages are the most likely to change again.
    package static let lagBytes: Int64 = 32 << 20

    private struct State {
        var growth: FileGrowth = FileGrowth()
        var looked: MonotonicTime?
        var isWriting: Bool = false
    }

    private let write: @Sendable ([Range<Int64>]) -> Void
    private let state: Locked<State> = Locked(State())

    /// - Parameter write: Called on a thread of its own, one call at a time.
    package init(write: @escaping @Sendable ([Range<Int64>]) -> Void) {
        self.write = write
    }

    convenience init(keyspaceFolder: String) {
        let path: String = keyspaceFolder + "/" + Keyspace.fileName
        self.init { _ = Self.write($0, of: path) }
    }

    /// Never waits for the disk.
    ///
    /// - Parameter fileBytes: Asked only when a write could begin; nil while there is no file.
    package func advance(now: MonotonicTime, fileBytes: () -> Int64?) {
        let pieces: [Range<Int64>] = state.withLock { state in
            if let looked = state.looked, now.milliseconds(since: looked) < Self.lookMilliseconds {
                return []
            }
            guard !state.isWriting, let bytes = fileBytes() else { return [] }
            let settled: Int64 = max(0, bytes - Self.lagBytes)
            let pieces: [Range<Int64>] = state.growth.pieces(fileBytes: settled)
            (state.looked, state.isWriting) = (now, !pieces.isEmpty)
            return pieces
        }
        guard !pieces.isEmpty else { return }
        _ = OSThread.start("writeback", .reads) {
            self.write(pieces)
            self.state.withLock { $0.isWriting = false }
        }
    }

    /// Returns how many pieces were written; the first failure leaves the rest to the kernel.
    ///
    /// With a descriptor of its own, so that the keyspace's next sync still reports a failed write.
    package static func write(_ pieces: [Range<Int64>], of path: String) -> Int {
        let descriptor: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return 0 }
        defer { close(descriptor) }
        return pieces.prefix { martlet_write_back(descriptor, $0.lowerBound, Int64($0.count)) == 0 }
            .count
    }
}
