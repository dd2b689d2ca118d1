package import Basics
import Documents
import Glibc

/// Lines on standard error, which a supervised process has in its log file.
package struct ProcessLog: Sendable {
    package enum Level: Sendable, Comparable {
        case info, warning, error
    }

    /// Set once, from the flags.
    package static let settings: Locked<(least: Level, isJSON: Bool)> = Locked((.info, false))

    package init() {}

    package func line(_ text: String) { write(.info, text) }
    package func warning(_ text: String) { write(.warning, text) }
    package func error(_ text: String) { write(.error, text) }

    private func write(_ level: Level, _ text: String) {
        let (least, isJSON) = Self.settings.withLock { $0 }
        guard level >= least else { return }
        let time: String = WallTime.now().rfc3339Micro
        let record: JSON = [
            "ts": .string(time), "level": .string("\(level)"), "msg": .string(text),
        ]
        let label: String = level == .info ? "" : "\(level): "
        let bytes: Bytes =
            isJSON ? record.bytes() + [0x0a] : Bytes("\(time) \(label)\(text)\n".utf8)
        _ = unsafe Glibc.write(STDERR_FILENO, bytes, bytes.count)
    }
}
