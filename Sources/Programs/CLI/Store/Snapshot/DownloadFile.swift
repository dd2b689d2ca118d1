import Basics
import Glibc
import Host
import Inspection

/// A file that a snapshot is downloaded into. Its owner closes it.
struct DownloadFile {
    let path: String
    private let descriptor: Int32

    /// Keeps what an earlier download has left there.
    init(_ path: String) throws(HostError) {
        self.path = path
        descriptor = unsafe open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Files.failure("cannot write", path) }
    }

    /// `FILE.part`, which `finish` makes the file that the user has named.
    init(partOf output: OutputPath) throws(HostError) { try self.init(output.file + ".part") }

    var bytes: UInt64 { UInt64(max(0, lseek(descriptor, 0, SEEK_END))) }

    func close() { Glibc.close(descriptor) }

    func clear() throws(HostError) {
        guard ftruncate(descriptor, 0) == 0 else { throw Files.failure("cannot write", path) }
    }

    func write(_ bytes: Bytes, at offset: UInt64) throws(HostError) {
        var done: Int = 0
        while done < bytes.count {
            let count: Int = unsafe bytes[done...].withUnsafeBytes {
                unsafe pwrite(descriptor, $0.baseAddress, $0.count, off_t(offset) + off_t(done))
            }
            guard count > 0 else { throw Files.failure("cannot write", path) }
            done += count
        }
    }

    /// Gives it its final name, in a way that survives a power cut.
    func finish(as output: OutputPath) throws(HostError) {
        let file: String = output.file
        guard fsync(descriptor) == 0 else { throw Files.failure("cannot sync", path) }
        guard unsafe rename(path, file) == 0 else { throw Files.failure("cannot write", file) }
        try Files.syncFolder(of: file)
        try output.deliver()
    }
}
