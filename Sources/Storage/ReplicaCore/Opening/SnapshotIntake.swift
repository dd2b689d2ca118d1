public import Basics
import Disks
import Glibc
public import Keyspace

/// The folders in which intakes build their keyspaces. Two members that take each other for the
/// leader may send at once, and so may two connections of one. Its lock also covers each step that
/// depends on which file has a name.
private let buildFolders: Locked<Set<String>> = Locked([])

/// The file that a snapshot from a peer is received into.
///
/// What came before a broken link or a killed process stays, and the next transfer of the same
/// snapshot goes on behind it. Bytes that a power cut lost or the disk changed are found when the
/// whole is checked; then the file goes, and the next transfer begins anew.
public final class SnapshotIntake {
    /// What is here of an earlier transfer.
    public private(set) var resumePoint = SnapshotResumePoint.nothing
    private let directory: ReplicaDirectory
    private let path: String
    private let room: DiskClaim
    /// The same claim, unless the keyspace is on another disk than the snapshots.
    private let keyspaceRoom: DiskClaim
    private var descriptor: Int32
    private var hasBegun = false
    private var fileBytes: UInt64 = 0
    private var writeBehind: WriteBehind = WriteBehind()
    /// Tells its unfinished files from those of other intakes; nil until it has any.
    private var attempt: Int?
    private var restore: GrowingRestore?

    public init(_ directory: ReplicaDirectory, from peer: UInt64) throws(ReplicaFailure) {
        self.directory = directory
        path = directory.incoming(from: peer)
        do throws(DiskShortage) {
            room = try directory.claim(.catchingUp, in: directory.snapshots)
            keyspaceRoom =
                FileSystem.isAcrossMounts(directory.keyspace, directory.snapshots)
                ? try directory.claim(.catchingUp, in: directory.keyspace) : room
        } catch {
            throw ReplicaFailure(nil, error.description)
        }
        descriptor = try Self.openAlone(path)
        let bytes = lseek(descriptor, 0, SEEK_END)
        if bytes > 0, let identity = try? SnapshotFile.identity(path) {
            resumePoint = SnapshotResumePoint(identity: identity, offset: UInt64(bytes))
        }
    }

    private static func openAlone(_ path: String) throws(ReplicaFailure) -> Int32 {
        try buildFolders.withLock { _ throws(ReplicaFailure) in
            var descriptor: Int32 = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
            // A connection that nobody has noticed to be dead may still write there: it keeps that
            // file, which loses its name.
            if descriptor >= 0, flock(descriptor, LOCK_EX | LOCK_NB) != 0 {
                close(descriptor)
                unsafe unlink(path)
                descriptor = unsafe open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
                if descriptor >= 0 { flock(descriptor, LOCK_EX | LOCK_NB) }
            }
            guard descriptor >= 0 else { throw FileSystem.failure("cannot make", path) }
            return descriptor
        }
    }

    deinit {
        interrupt()
    }

    /// Whether the transfer was given up because the disk has no room for it.
    public var isOutOfRoom: Bool { room.wasRefused || keyspaceRoom.wasRefused }

    /// Where the sender goes on: at most where this file ends, and only with the same snapshot.
    public func begin(_ point: SnapshotResumePoint) throws(ReplicaFailure) {
        let isResumed =
            point.identity == resumePoint.identity && point.offset <= resumePoint.offset
        guard !hasBegun, point.offset == 0 || isResumed else {
            throw ReplicaFailure(nil, "a snapshot that begins at byte \(point.offset)")
        }
        guard ftruncate(descriptor, off_t(point.offset)) == 0,
            lseek(descriptor, off_t(point.offset), SEEK_SET) >= 0
        else { throw FileSystem.failure("cannot write", path) }
        hasBegun = true
        fileBytes = point.offset
    }

    public func append(_ bytes: Bytes) throws(ReplicaFailure) {
        guard hasBegun else { throw ReplicaFailure(nil, "a snapshot's chunk before its begin") }
        do throws(ReplicaFailure) {
            do throws(DiskShortage) { try room.take(UInt64(bytes.count)) } catch {
                throw ReplicaFailure(nil, error.description)
            }
            try FileSystem.write(bytes, to: descriptor, path)
        } catch {
            discard()
            throw error
        }
        fileBytes += UInt64(bytes.count)
        writeBehind.advance(descriptor, to: Int64(fileBytes))
        restore?.advance(to: fileBytes)
    }

    /// From now on another thread checks what arrives and builds the keyspace with these options.
    /// `finish` then waits for it, and reports its errors. Further calls do nothing.
    public func buildAhead(options: Keyspace.Options) {
        guard hasBegun, descriptor >= 0, restore == nil else { return }
        restore = GrowingRestore(
            reading: descriptor, path: path, into: directory.keyspaceBuilt(attempt: ownAttempt()),
            options: options, room: keyspaceRoom)
        restore?.advance(to: fileBytes)
    }

    private func ownAttempt() -> Int {
        if let attempt { return attempt }
        var number: Int = 1
        buildFolders.withLock { folders in
            while !folders.insert(directory.keyspaceBuilt(attempt: number)).inserted { number += 1 }
        }
        attempt = number
        return number
    }

    /// The stream ended too early: what came stays.
    public func interrupt() {
        guard descriptor >= 0 else { return }
        // The next transfer may resume while the unfinished keyspace is being removed.
        flock(descriptor, LOCK_UN)
        restore.take()?.cancel()
        close(descriptor)
        descriptor = -1
        guard let number: Int = attempt.take() else { return }
        let built: String = directory.keyspaceBuilt(attempt: number)
        // What cannot be removed keeps its number, and goes at the next start.
        guard (try? FileSystem.removeTree(built)) != nil else { return }
        buildFolders.withLock { _ = $0.remove(built) }
    }

    /// False once another intake has taken the name, or has finished.
    private var ownsPath: Bool {
        var (own, named) = (stat(), stat())
        return unsafe fstat(descriptor, &own) == 0 && stat(path, &named) == 0
            && own.st_ino == named.st_ino
    }

    private func discard() {
        buildFolders.withLock { _ in
            if ownsPath { try? FileSystem.remove(path) }
        }
        if let attempt { try? FileSystem.remove(directory.received(attempt: attempt)) }
        // The next transfer may fit without them.
        if room.wasRefused { try? removeParts() }
        interrupt()
    }

    /// Parts of other snapshots, from members that led before.
    private func removeParts() throws(ReplicaFailure) {
        for name in try FileSystem.names(in: directory.snapshots)
        where name.hasSuffix(".incoming") {
            try FileSystem.remove(directory.snapshots + "/" + name)
        }
    }

    /// Verifies the whole file, puts it in place, synced, and makes a keyspace of it beside the
    /// one in use, so that the replica's thread only has to swap the two. Takes its time.
    public func finish(
        options: Keyspace.Options = Keyspace.Options()
    ) throws(ReplicaFailure) -> (path: String, header: SnapshotHeader) {
        defer { for claim in [room, keyspaceRoom] { claim.release() } }
        do throws(ReplicaFailure) {
            guard hasBegun else { throw ReplicaFailure(nil, "a snapshot's end before its begin") }
            // Under this name no later transfer can replace the file while it is checked.
            let received: String = directory.received(attempt: ownAttempt())
            try buildFolders.withLock { _ throws(ReplicaFailure) in
                guard ownsPath else { throw ReplicaFailure(nil, "another transfer took \(path)") }
                try FileSystem.rename(path, received)
            }
            try removeParts()
            try FileSystem.sync(descriptor, received)
            let header: SnapshotHeader = try prepareKeyspace(of: received, options)
            let place = directory.snapshot(index: header.index)
            try FileSystem.rename(received, place)
            try FileSystem.syncDirectory(directory.snapshots)
            interrupt()
            return (place, header)
        } catch {
            discard()
            throw error
        }
    }

    /// The one pass over the file, which also verifies it.
    private func prepareKeyspace(
        of file: String, _ options: Keyspace.Options
    ) throws(ReplicaFailure) -> SnapshotHeader {
        let built: String = directory.keyspaceBuilt(attempt: ownAttempt())
        let header: SnapshotHeader
        do throws(KeyspaceError) {
            if let restore {
                header = try restore.finish()
            } else {
                header = try SnapshotFile.restore(
                    file, into: built, options: options, room: keyspaceRoom)
            }
        } catch {
            throw ReplicaFailure(error)
        }
        let prepared: String = directory.keyspacePrepared(index: header.index)
        try buildFolders.withLock { _ throws(ReplicaFailure) in
            // One that is there already is whole, and of the same state.
            if !FileSystem.exists(prepared) { try FileSystem.rename(built, prepared) }
        }
        return header
    }
}
