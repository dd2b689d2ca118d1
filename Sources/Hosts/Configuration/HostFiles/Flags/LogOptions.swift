import Basics
package import Logging
import Supervisor

/// What a process logs, and in which form.
package struct LogOptions: Codable, Sendable, Equatable {
    package var level: Logger.Level = .info
    package var isJSON: Bool = false

    package init() {}

    /// Also takes etcd's names, because `martlet server` takes its flags.
    package static func level(named name: String) -> Logger.Level? {
        let levels: [String: Logger.Level] = [
            "debug": .info, "info": .info, "warn": .warning, "warning": .warning, "error": .error,
            "dpanic": .error, "panic": .error, "fatal": .error,
        ]
        return levels[name.lowercased()]
    }

    /// Makes this process log that way from now on.
    package func apply() { ProcessLog.settings.withLock { $0 = (level, isJSON) } }
}
