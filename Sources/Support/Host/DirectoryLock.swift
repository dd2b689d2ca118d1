import Glibc

/// Keeps two supervisors off one data directory; the kernel lets go of it with the process.
package struct DirectoryLock: Sendable {
    private let descriptor: Int32

    package init(path: String, holder: String = "martlet up") throws(CommandError) {
        descriptor = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Files.failure("cannot open", path) }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            close(descriptor)
            throw CommandError("another `\(holder)` runs on this directory: \(path) is locked")
        }
    }

    package func release() {
        close(descriptor)
    }
}
