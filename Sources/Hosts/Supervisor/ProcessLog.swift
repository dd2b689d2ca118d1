package import Basics
import Documents
import Glibc
package import Logging

/// Lines on standard error, which a supervised process has in its log file.
package enum ProcessLog {
    /// Set once, from the flags.
    package static let settings: Locked<(least: Logger.Level, isJSON: Bool)> = Locked(
        (.info, false))

    static func write(_ level: Logger.Level, _ text: String, to descriptor: Int32) {
        let (least, isJSON) = settings.withLock { $0 }
        guard level >= least else { return }
        let time: String = WallTime.now().rfc3339Micro
        let record: JSON = [
            "ts": .string(time), "level": .string(level.rawValue), "msg": .string(text),
        ]
        let label: String = level == .info ? "" : "\(level.rawValue): "
        let bytes: Bytes =
            isJSON ? record.bytes() + [0x0a] : Bytes("\(time) \(label)\(text)\n".utf8)
        _ = unsafe Glibc.write(descriptor, bytes, bytes.count)
    }
}

extension Logger {
    /// The log of this process.
    package static let process: Logger = Logger(label: "martlet") { _ in
        LineHandler { ProcessLog.write($0, $1, to: STDERR_FILENO) }
    }
}
