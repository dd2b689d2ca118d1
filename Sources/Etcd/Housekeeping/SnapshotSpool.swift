package import Basics
import Disks
import EtcdAPI
import Glibc
import Host
package import Keyspace
package import LocalStore
import MemberFiles
import Store

/// Snapshot files that `martlet store snapshot save` reads in pieces.
///
/// They lie in the replica's folder of snapshots under another name. One that nobody has read for
/// ten minutes goes, and all go with the next start of the replica.
package final class SnapshotSpool: Sendable {
    private static let filesMax = 8
    private static let idleMilliseconds: UInt64 = 600_000
    private static let watchSeconds: UInt32 = 30

    private struct Spooled {
        var path: String
        var descriptor: Int32
        var lastUse: MonotonicTime
        var room: DiskClaim
    }

    private struct State {
        var files: [UInt64: Spooled] = [:]
        var opening = 0
        /// Somebody removes those that nobody reads.
        var isWatched = false
    }

    private let folder: String
    private let host: String
    private let state = Locked(State())

    package init(folder: String) {
        self.folder = folder
        host = HostDisks.directory(ofReplica: Files.folder(of: folder))
    }

    /// Takes as long as writing the file takes.
    package func open(
        _ keyspace: Keyspace, _ form: SnapshotForm, clusterID: UInt64
    ) -> Result<OpenedSnapshot, StoreError> {
        let isFull = state.withLock { state in
            if state.files.count + state.opening >= Self.filesMax { return true }
            state.opening += 1
            return false
        }
        if isFull {
            return .failure(StoreError(.overloaded, "too many snapshots are being read"))
        }
        defer { state.withLock { $0.opening -= 1 } }
        let token = UInt64.random(in: 1 ... .max)
        let path = "\(folder)/save-\(hexadecimal(token)).spool"
        do {
            let room = try DiskClaim(.temporaryCopy, in: folder, host: host)
            let revision = try write(keyspace, form, clusterID: clusterID, to: path, room)
            let descriptor = unsafe Glibc.open(path, O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { return .failure(failure(path)) }
            let bytes = lseek(descriptor, 0, SEEK_END)
            let isWatched = state.withLock { state in
                state.files[token] = Spooled(
                    path: path, descriptor: descriptor, lastUse: .now(), room: room)
                defer { state.isWatched = true }
                return state.isWatched
            }
            if !isWatched { startThread("snapshot-idle") { self.watch() } }
            return .success(
                OpenedSnapshot(token: token, bytes: UInt64(bytes), revision: revision))
        } catch let error as KeyspaceError where error.code == .noSpace {
            return .failure(StoreError(.overloaded, "martlet: no room for a snapshot: \(error)"))
        } catch let error as DiskShortage {
            return .failure(StoreError(.overloaded, "martlet: no room for a snapshot: \(error)"))
        } catch {
            return .failure(StoreError(.corrupt, "cannot make a snapshot: \(error)"))
        }
    }

    /// As long as there are files.
    private func watch() {
        repeat {
            sleep(Self.watchSeconds)
            forgetIdle()
        } while state.withLock { state in
            state.isWatched = !state.files.isEmpty
            return state.isWatched
        }
    }

    /// Answers the revision that the file has.
    private func write(
        _ keyspace: Keyspace, _ form: SnapshotForm, clusterID: UInt64, to path: String,
        _ room: DiskClaim
    ) throws -> Int64 {
        let stream = try keyspace.snapshot(
            clusterID: clusterID,
            createdMilliseconds: UInt64(WallTime.now().microseconds / 1000))
        defer { room.settle() }
        switch form {
        case .martlet: return try SnapshotFile.save(stream, to: path, room: room).revision
        case .etcdDatabase:
            let own = path + ".own"
            let ownRoom = try DiskClaim(.temporaryCopy, in: folder, host: host)
            defer {
                unsafe unlink(own)
                ownRoom.release()
            }
            let header = try SnapshotFile.save(stream, to: own, room: ownRoom)
            // A database of etcd is not compressed.
            try room.take(keyspace.expandedBytes())
            try EtcdDatabase.write(snapshot: own, to: path)
            return header.revision
        }
    }

    package func read(_ token: UInt64, offset: UInt64, count: Int) -> Result<Bytes, StoreError> {
        state.withLock { state in
            guard let descriptor = state.files[token]?.descriptor else {
                return .failure(StoreError(.notFound, "the snapshot is not kept any more"))
            }
            state.files[token]?.lastUse = .now()
            var result = 0
            let bytes = unsafe Bytes(unsafeUninitializedCapacity: count) { room, filled in
                unsafe result = pread(descriptor, room.baseAddress, count, off_t(clamping: offset))
                filled = max(0, result)
            }
            return result < 0 ? .failure(failure("a snapshot")) : .success(bytes)
        }
    }

    package func close(_ token: UInt64) {
        if let file = state.withLock({ $0.files.removeValue(forKey: token) }) { Self.remove(file) }
    }

    private func forgetIdle() {
        let now = MonotonicTime.now()
        let idle = state.withLock { state in
            let tokens = state.files.filter {
                now.milliseconds(since: $0.value.lastUse) > Self.idleMilliseconds
            }.keys
            return tokens.compactMap { state.files.removeValue(forKey: $0) }
        }
        for file in idle { Self.remove(file) }
    }

    private static func remove(_ file: Spooled) {
        Glibc.close(file.descriptor)
        unsafe unlink(file.path)
        file.room.release()
    }

    private func failure(_ path: String) -> StoreError {
        StoreError(.corrupt, "cannot read \(path): \(errnoText(errno))")
    }
}
