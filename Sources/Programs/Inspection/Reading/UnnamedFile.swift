import Glibc
import Host

/// A temporary file without a name, so that no end of the process leaves it behind.
final class UnnamedFile {
    let descriptor: Int32

    /// Opens it within this process, for as long as this object lives.
    var path: String { "/proc/self/fd/\(descriptor)" }

    /// Calls `make` with a path at which it may create the file. Otherwise the file is empty.
    init(_ make: (String) throws -> Void = { _ in }) throws {
        descriptor = try TemporaryFolder.use { folder in
            try make(folder + "/file")
            let opened: Int32 = unsafe open(folder + "/file", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
            guard opened >= 0 else { throw Files.failure("cannot write in", folder) }
            return opened
        }
    }

    deinit { close(descriptor) }
}
