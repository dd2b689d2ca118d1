package import Basics
import Dispatch
import Glibc
import Host
package import Keyspace
package import ReplicaCore

/// Reads a snapshot file while another thread writes it.
///
/// The writer never waits for the reader. A slow peer therefore holds back no compaction and costs
/// no memory, and a transfer that breaks off leaves a whole file to resume from.
package final class SnapshotFeed {
    /// Writes or finds the file, and returns its final path.
    package typealias Maker = @Sendable (ChunkedFile.Progress) throws(ReplicaFailure) -> String

    private static let chunkBytes: UInt64 = 256 << 10

    private struct State {
        /// Opened by the writer's thread, before the file can be renamed.
        var file: (descriptor: Int32, path: String, identity: SnapshotFile.Identity)?
        var bytes: UInt64 = 0
        var isComplete: Bool = false
        var failure: ReplicaFailure?

        mutating func look(at path: String) {
            do {
                if file == nil {
                    let identity: SnapshotFile.Identity = try SnapshotFile.identity(path)
                    let descriptor: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
                    guard descriptor >= 0 else { throw FileSystem.failure("cannot open", path) }
                    file = (descriptor, path, identity)
                }
                if let file { bytes = UInt64(max(0, lseek(file.descriptor, 0, SEEK_END))) }
            } catch {
                failure = ReplicaFailure(wrapping: error)
            }
        }
    }

    private let state: Locked<State> = Locked(State())
    private let changed: DispatchSemaphore = DispatchSemaphore(value: 0)
    private let writer: OSThread
    private var offset: UInt64 = 0

    package init(_ make: @escaping Maker) {
        writer = OSThread.start("snapshot-save", .background) { [state, changed] in
            var own = State()
            func publish() {
                state.withLock { [own] in $0 = own }
                changed.signal()
            }
            do throws(ReplicaFailure) {
                let path: String = try make { growing in
                    own.look(at: growing)
                    publish()
                }
                own.look(at: path)
                own.isComplete = true
            } catch {
                own.failure = error
            }
            publish()
        }
    }

    /// Waits for the header, and returns where `next` starts for a peer that has so much.
    package func begin(
        resuming point: SnapshotResumePoint
    ) throws(ReplicaFailure) -> SnapshotResumePoint {
        let start: SnapshotResumePoint = try wait { seen in
            guard let identity = seen.file?.identity,
                identity != point.identity || seen.isComplete || seen.bytes >= point.offset
            else { return nil }
            return point.continued(in: identity, bytes: seen.bytes)
        }
        offset = start.offset
        return start
    }

    /// Waits for the next bytes; nil once the file is complete and all of it was read.
    package func next() throws(ReplicaFailure) -> Bytes? {
        let seen: State = try wait { $0.isComplete || $0.bytes > offset ? $0 : nil }
        guard let file = seen.file, seen.bytes > offset else { return nil }
        let wanted = Int(min(Self.chunkBytes, seen.bytes - offset))
        let chunk = unsafe Bytes(unsafeUninitializedCapacity: wanted) { room, filled in
            filled = unsafe max(0, pread(file.descriptor, room.baseAddress, wanted, off_t(offset)))
        }
        guard !chunk.isEmpty else { throw FileSystem.failure("cannot read", file.path) }
        offset += UInt64(chunk.count)
        return chunk
    }

    /// Waits for the writer, so that the next attempt finds its file. Call it once, last.
    package func end() {
        writer.join()
        if let file = state.withLock({ $0.file }) { close(file.descriptor) }
    }

    private func wait<Value>(_ body: (State) -> Value?) throws(ReplicaFailure) -> Value {
        while true {
            let seen: State = state.withLock { $0 }
            if let failure = seen.failure { throw failure }
            if let value = body(seen) { return value }
            changed.wait()
        }
    }
}
