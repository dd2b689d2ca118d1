package import Basics
import Documents
import Glibc
package import Logging

/// Lines on standard error, which a supervised process has in its log file.
package enum ProcessLog {
    /// Set once, from the flags.
    package static let settings: Locked<(least: Logger.Level, isJSON: Bool)> = Locked(
        (.info, false))

    private static let output: LogOutput = LogOutput {
        _ = unsafe Glibc.write(STDERR_FILENO, $0, $0.count)
    } noteLoss: {
        write(.warning, "\($0) lines were dropped while the log was blocked", to: STDERR_FILENO)
    }

    /// An error is never kept for later, because the process may end next.
    static func append(_ level: Logger.Level, _ text: String) {
        guard level < .error else { return write(level, text, to: STDERR_FILENO) }
        if let bytes: Bytes = line(level, text) { output.append(bytes) }
    }

    /// Call it before the error that ends the process. Tasks that are still running may complain
    /// of the shutdown, and their lines would hide its cause.
    package static func close() { output.close() }

    /// Blocks.
    package static func write(_ level: Logger.Level, _ text: String, to descriptor: Int32) {
        guard let bytes: Bytes = line(level, text) else { return }
        _ = unsafe Glibc.write(descriptor, bytes, bytes.count)
    }

    /// Whether the lines go to systemd's journal. systemd names that stream in a variable, which a
    /// process also inherits when its output has been redirected.
    package static var isJournal: Bool {
        var status = stat()
        guard let stream = unsafe getenv("JOURNAL_STREAM"),
            unsafe fstat(STDERR_FILENO, &status) == 0
        else { return false }
        return unsafe String(cString: stream) == "\(status.st_dev):\(status.st_ino)"
    }

    /// Passes on a finished line from the log of another process. Blocks.
    package static func relay(_ line: Bytes) {
        _ = unsafe Glibc.write(STDERR_FILENO, line, line.count)
    }

    private static func line(_ level: Logger.Level, _ text: String) -> Bytes? {
        let (least, isJSON) = settings.withLock { $0 }
        guard level >= least else { return nil }
        let time: String = WallTime.now().rfc3339Micro
        let record: JSON = [
            "ts": .string(time), "level": .string(level.rawValue), "msg": .string(text),
        ]
        let label: String = level == .info ? "" : "\(level.rawValue): "
        return isJSON ? record.bytes() + [0x0a] : Bytes("\(time) \(label)\(text)\n".utf8)
    }
}

extension Logger {
    /// The log of this process.
    package static let process: Logger = Logger(label: "martlet") { _ in
        LineHandler { ProcessLog.append($0, $1) }
    }
}
