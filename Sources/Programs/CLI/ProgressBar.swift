package import Backup
package import Basics
import Glibc
import HostFiles

/// One line on the terminal that says how far a transfer is; nothing where standard error is not
/// a terminal.
package struct ProgressBar {
    private static let width = 30
    package let isShown: Bool
    private let start = MonotonicTime.now()
    private var lastDrawn = MonotonicTime(nanoseconds: 0)
    private var isDrawn = false

    package init() {
        isShown = isatty(STDERR_FILENO) == 1
    }

    /// Before the length is known.
    package mutating func say(_ text: String) {
        draw(text)
    }

    package mutating func update(done: UInt64, of total: UInt64) {
        let now = MonotonicTime.now()
        guard isShown, done == total || now.milliseconds(since: lastDrawn) >= 100 else { return }
        lastDrawn = now
        let full = total == 0 ? Self.width : Int(done * UInt64(Self.width) / total)
        let percent = total == 0 ? 100 : done * 100 / total
        let milliseconds = max(1, now.milliseconds(since: start))
        draw(
            "[" + String(repeating: "#", count: full)
                + String(repeating: ".", count: Self.width - full)
                + "] \(percent)%  \(byteText(done)) of \(byteText(total)),"
                + " \(byteText(done * 1000 / milliseconds))/s")
    }

    /// Draws how much of the backup has been read, and returns its next piece.
    package mutating func nextPiece(of reader: BackupReader) throws -> Bytes? {
        let (done, total) = reader.progress
        update(done: min(done, total), of: total)
        return try reader.nextPiece()
    }

    /// Ends the line.
    package mutating func finish() {
        if isDrawn { write("\n") }
        isDrawn = false
    }

    private mutating func draw(_ text: String) {
        guard isShown else { return }
        isDrawn = true
        // To the line's beginning, and clear it.
        write("\r\u{1b}[K" + text)
    }

    private func write(_ text: String) {
        let bytes = Bytes(text.utf8)
        _ = unsafe bytes.withUnsafeBytes {
            unsafe Glibc.write(STDERR_FILENO, $0.baseAddress, $0.count)
        }
    }
}
