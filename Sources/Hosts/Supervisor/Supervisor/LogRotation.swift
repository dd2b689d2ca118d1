import Basics
import Glibc
import Host

/// Bounds a log that other processes append to.
///
/// The writers cannot be told to open a new file, so the log is copied and then truncated. A line
/// that is written between the end of the copy and the truncation is lost.
package struct LogRotation: Sendable {
    /// How often a log's size should be checked.
    package static let intervalMilliseconds: UInt64 = 5_000

    private let bytesMax: Int
    private let olderFilesMax: Int

    package init(bytesMax: Int = 10 << 20, olderFilesMax: Int = 4) {
        self.bytesMax = bytesMax
        self.olderFilesMax = olderFilesMax
    }

    /// Moves the contents of a full log to `PATH.1`, `PATH.1` to `PATH.2` and so on. Of a log far
    /// over the limit only the end is kept. A full disk loses the copy, not the space. Blocking.
    package func rotateIfFull(_ path: String) {
        var status = stat()
        guard unsafe stat(path, &status) == 0, status.st_size >= bytesMax else { return }
        let log = unsafe open(path, O_RDWR | O_CLOEXEC)
        guard log >= 0 else { return }
        defer { close(log) }
        for index in (1..<olderFilesMax).reversed() {
            try? Files.rename("\(path).\(index)", to: "\(path).\(index + 1)")
        }
        let copy = unsafe open(path + ".1", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        if copy >= 0 { self.copy(log, from: max(0, status.st_size - bytesMax * 3 / 2), to: copy) }
        _ = ftruncate(log, 0)
        if copy >= 0 { close(copy) }
    }

    /// Also copies what is appended meanwhile, up to twice the limit in all.
    private func copy(_ log: Int32, from start: Int, to target: Int32) {
        var buffer = Bytes(repeating: 0, count: 65_536)
        var copied = 0
        while copied < 2 * bytesMax {
            let wanted: Int = min(buffer.count, 2 * bytesMax - copied)
            let count = unsafe pread(log, &buffer, wanted, start + copied)
            guard count > 0, unsafe write(target, buffer, count) == count else { return }
            copied += count
        }
    }
}
