import Basics
import CMartlet
import Glibc
import Keyspace

/// Writes the new end of a growing keyspace file to disk in small pieces.
///
/// The kernel would write hundreds of megabytes at once, and the log's syncs would wait behind
/// them. No page is written early twice, and durability does not depend on any of this.
final class Writeback: Sendable {
    private static let lookMilliseconds: UInt64 = 250
    /// The newest pages are the most likely to change again.
    private static let lagBytes: Int64 = 32 << 20

    private struct State {
        var growth: FileGrowth = FileGrowth()
        var looked: MonotonicTime = .now()
        var isWriting: Bool = false
    }

    private let path: String
    private let state: Locked<State> = Locked(State())

    init(keyspaceFolder: String) {
        path = keyspaceFolder + "/" + Keyspace.fileName
    }

    /// Never waits for the disk.
    func advance(_ shared: ReplicaShared) {
        let now: MonotonicTime = .now()
        let pieces: [Range<Int64>] = state.withLock { state in
            guard !state.isWriting, now.milliseconds(since: state.looked) >= Self.lookMilliseconds,
                let keyspace = shared.keyspace.withLock({ $0 })
            else { return [] }
            let settled: Int64 = max(0, keyspace.fileUsage().bytes - Self.lagBytes)
            let pieces: [Range<Int64>] = state.growth.pieces(fileBytes: settled)
            (state.looked, state.isWriting) = (now, !pieces.isEmpty)
            return pieces
        }
        guard !pieces.isEmpty else { return }
        _ = OSThread.start("writeback", .reads) {
            Self.write(pieces, of: self.path)
            self.state.withLock { $0.isWriting = false }
        }
    }

    /// With a descriptor of its own, so that the keyspace's next sync still reports a failed write.
    private static func write(_ pieces: [Range<Int64>], of path: String) {
        let descriptor: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        for piece in pieces {
            guard martlet_write_back(descriptor, piece.lowerBound, Int64(piece.count)) == 0 else {
                return
            }
        }
    }
}
