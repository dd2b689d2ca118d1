package import Basics
import Glibc
package import Host

extension Files {
    package static func sizeAndOwner(_ path: String) throws -> (bytes: UInt64, owner: UInt32) {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { throw failure("cannot read", path) }
        return (UInt64(clamping: status.st_size), status.st_uid)
    }

    /// Reads `count` bytes from `offset` on, or fewer if the file ends first.
    package static func readPart(_ path: String, at offset: Int, count: Int) throws -> Bytes {
        let descriptor: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure("cannot read", path) }
        defer { close(descriptor) }
        let size: Int = lseek(descriptor, 0, SEEK_END)
        guard size >= 0 else { throw failure("cannot read", path) }
        var bytes = Bytes(repeating: 0, count: max(0, min(count, size - offset)))
        var done: Int = 0
        while done < bytes.count {
            let read: Int = unsafe bytes.withUnsafeMutableBytes {
                unsafe pread(
                    descriptor, $0.baseAddress?.advanced(by: done), $0.count - done, offset + done)
            }
            if read < 0, errno == EINTR { continue }
            guard read >= 0 else { throw failure("cannot read", path) }
            if read == 0 { bytes.removeLast(bytes.count - done) }
            done += read
        }
        return bytes
    }
}
