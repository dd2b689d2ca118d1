import Basics
import Glibc
import Host

/// Reads a log as it grows. The file may be absent at first, be replaced by a new start, or be
/// copied to `PATH.1` and truncated by `LogRotation`. Blocking.
package final class LogReader {
    package let path: String
    /// Stays open, so that no file that replaces it can have the same inode.
    private var descriptor: Int32 = -1
    private var offset: Int = 0
    private var unfinished: Bytes = []

    package init(path: String, skipsPresentLines: Bool = false) {
        self.path = path
        // The first read reports a file that cannot be opened.
        guard skipsPresentLines, let file: Int32 = try? Self.openIfPresent(path) else { return }
        (descriptor, offset) = (file, max(0, lseek(file, 0, SEEK_END)))
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// The lines since the last call. Throws if the file exists and cannot be read.
    ///
    /// - Parameter withUnfinished: whether to return a last line that has no end yet.
    package func newLines(withUnfinished: Bool = false) throws -> [String] {
        if descriptor >= 0 {
            var status = stat()
            guard unsafe fstat(descriptor, &status) == 0 else {
                throw Files.failure("cannot read", path)
            }
            if status.st_size < offset { try finishRotatedCopy() }
            try readRest(of: descriptor)
            if Files.identity(path) != [UInt64(status.st_dev), UInt64(status.st_ino)] {
                close(descriptor)
                (descriptor, offset) = (-1, 0)
                endLine()
            }
        }
        if descriptor < 0 {
            descriptor = try Self.openIfPresent(path) ?? -1
            if descriptor >= 0 { try readRest(of: descriptor) }
        }
        if withUnfinished { endLine() }
        var lines: [ArraySlice<UInt8>] = unfinished.split(
            separator: 0x0a, omittingEmptySubsequences: false)
        unfinished = Bytes(lines.removeLast())
        return lines.map { String(decoding: $0, as: UTF8.self) }
    }

    /// What was written between the last call and the rotation is only in the copy.
    private func finishRotatedCopy() throws {
        defer { offset = 0 }
        guard let copy: Int32 = try Self.openIfPresent(path + ".1") else { return }
        defer { close(copy) }
        try readRest(of: copy)
    }

    private func endLine() {
        if let last: UInt8 = unfinished.last, last != 0x0a { unfinished.append(0x0a) }
    }

    private func readRest(of file: Int32) throws {
        var buffer = Bytes(repeating: 0, count: 65_536)
        while true {
            let count: Int = unsafe pread(file, &buffer, buffer.count, offset)
            if count == 0 { return }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw Files.failure("cannot read", path) }
            unfinished += buffer[..<count]
            offset += count
        }
    }

    private static func openIfPresent(_ path: String) throws -> Int32? {
        let file: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        if file >= 0 { return file }
        guard errno == ENOENT else { throw Files.failure("cannot open", path) }
        return nil
    }
}
