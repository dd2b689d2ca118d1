import Basics
import Glibc

/// Keeps two processes off one directory; the kernel lets go of it with the process.
package struct DirectoryLock: Sendable {
    private let descriptor: Int32

    /// Takes the lock at once, or throws an error that names the likely holder.
    package init(path: String, holder: String = "martlet up") throws(HostError) {
        let taken: DirectoryLock?
        do { taken = try DirectoryLock(path: path, waitingMilliseconds: 0) } catch {
            throw Files.failure("cannot open", path, code: error.code)
        }
        guard let taken else {
            throw HostError("another `\(holder)` runs on this directory: \(path) is locked")
        }
        self = taken
    }

    /// Nil if the lock is still held after the wait. Throws if its file cannot be opened.
    package init?(path: String, waitingMilliseconds: UInt64) throws(FileError) {
        descriptor = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
        let end = MonotonicTime.now().advanced(milliseconds: waitingMilliseconds)
        while flock(descriptor, LOCK_EX | LOCK_NB) != 0 {
            guard errno == EWOULDBLOCK || errno == EINTR, MonotonicTime.now() < end else {
                close(descriptor)
                return nil
            }
            usleep(20_000)
        }
    }

    package func release() {
        close(descriptor)
    }
}
