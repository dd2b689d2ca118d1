import Basics
import Host
import ReplicaCore

/// Makes a replica's directory, and holds its lock for as long as this object lives.
final class HeldDirectory: Sendable {
    private let lock: DirectoryLock

    init(_ directory: ReplicaDirectory) throws(ReplicaFailure) {
        try FileSystem.makeDirectory(directory.path)
        let taken: DirectoryLock?
        do {
            // Whoever restarts a process that was killed should not fail.
            taken = try DirectoryLock(
                path: directory.lock, waitingMilliseconds: Limits.killedProcessMilliseconds)
        } catch {
            throw FileSystem.failure("cannot open", directory.lock, code: error.code)
        }
        guard let taken else {
            throw ReplicaFailure(
                nil,
                "another process runs a replica on \(directory.path): \(directory.lock) is locked")
        }
        lock = taken
    }

    deinit { lock.release() }
}
