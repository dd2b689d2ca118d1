import Basics
import Glibc
import Host

/// Lets processes take turns on the files of one folder. A certificate and its key need that,
/// because a reader could otherwise get a new certificate with the old key.
package enum FolderLock {
    /// A holder needs milliseconds. After this time it counts as stopped, and is ignored.
    private static let patienceMilliseconds: UInt64 = 10_000

    /// Runs `body` while no process replaces files in the folder of this file.
    package static func reading<Value, Failure>(
        _ path: String, _ body: () throws(Failure) -> Value
    ) throws(Failure) -> Value {
        try holding(LOCK_SH, Files.folder(of: path), body)
    }

    /// Runs `body` while no other process reads or replaces files in the folder of this file.
    package static func replacing<Value, Failure>(
        _ path: String, _ body: () throws(Failure) -> Value
    ) throws(Failure) -> Value {
        try holding(LOCK_EX, Files.folder(of: path), body)
    }

    /// A folder that cannot be opened or locked is used without the lock.
    private static func holding<Value, Failure>(
        _ mode: Int32, _ folder: String, _ body: () throws(Failure) -> Value
    ) throws(Failure) -> Value {
        let descriptor: Int32 = unsafe open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { return try body() }
        defer {
            // A child that is being started shares the descriptor, and would keep the lock.
            flock(descriptor, LOCK_UN)
            close(descriptor)
        }
        let end = MonotonicTime.now().advanced(milliseconds: patienceMilliseconds)
        while flock(descriptor, mode | LOCK_NB) != 0, errno == EWOULDBLOCK, .now() < end {
            usleep(1_000)
        }
        return try body()
    }
}
