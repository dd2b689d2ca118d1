import Basics
public import Disks
import Glibc
import Host

/// Makes a keyspace of a snapshot file that is still being written, on a thread that reads behind
/// the writer. It checks all that `SnapshotFile.restore` does, and the writer never waits for it.
public final class GrowingRestore {
    private struct State {
        var fileBytes: UInt64 = 0
        var isComplete: Bool = false
        var isCancelled: Bool = false
        var result: Result<SnapshotHeader, KeyspaceError>?
    }

    private static let pieceBytes: UInt64 = 256 << 10

    private let state: Monitor<State> = Monitor(State())

    /// Keep `descriptor` open until `finish` or `cancel` has returned. `path` names it in errors.
    /// Progress is reported once the file's length is known.
    public init(
        reading descriptor: Int32, path: String, into directory: String,
        options: Keyspace.Options, room: DiskClaim?
    ) {
        _ = OSThread.start("snapshot-load", .background) { [state] in
            let pieces: ChunkedFile.Pieces = Self.pieces(descriptor, path, state, options.onRestore)
            var silent: Keyspace.Options = options
            silent.onRestore = nil
            let result = Result { () throws(KeyspaceError) -> SnapshotHeader in
                try SnapshotFile.restore(
                    reading: SnapshotReader(path, pieces: pieces), into: directory,
                    options: silent, room: room)
            }
            state.wakeAll { $0.result = result }
        }
    }

    /// So many bytes are in the file, and will not change.
    public func advance(to fileBytes: UInt64) {
        state.wakeAll { $0.fileBytes = fileBytes }
    }

    /// The file is complete. Waits until the keyspace is synced; after an error there is none.
    public func finish() throws(KeyspaceError) -> SnapshotHeader {
        state.wakeAll { $0.isComplete = true }
        return try state.wait { $0.result }.get()
    }

    /// Waits until the unfinished keyspace is removed. After `finish` it does nothing.
    public func cancel() {
        state.wakeAll { $0.isCancelled = true }
        _ = state.wait { $0.result }
    }

    private static func pieces(
        _ descriptor: Int32, _ path: String, _ state: Monitor<State>,
        _ report: (@Sendable (UInt64, UInt64) -> Void)?
    ) -> ChunkedFile.Pieces {
        var offset: UInt64 = 0
        return { () throws(KeyspaceError) -> Bytes? in
            let seen: State = state.wait {
                $0.fileBytes > offset || $0.isComplete || $0.isCancelled ? $0 : nil
            }
            if seen.isCancelled { throw KeyspaceError.closed }
            if seen.isComplete { report?(offset, seen.fileBytes) }
            guard seen.fileBytes > offset else { return nil }
            let piece: Bytes = try InputFile.bytes(
                of: descriptor, path, at: offset,
                exactly: Int(min(pieceBytes, seen.fileBytes - offset)))
            offset += UInt64(piece.count)
            return piece
        }
    }
}
