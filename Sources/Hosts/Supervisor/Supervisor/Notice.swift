/// Something that the user should hear while an operation goes on.
package struct Notice: Sendable, Equatable, Codable {
    package enum Level: String, Sendable, Codable {
        /// A step has begun or ended.
        case progress
        /// A fact that the user may not expect.
        case note
        /// Something is wrong, but the operation goes on.
        case warning
    }

    package var level: Level
    package var message: String
    package var remedy: Remedy?

    package static func progress(_ message: String, remedy: Remedy? = nil) -> Notice {
        Notice(level: .progress, message: message, remedy: remedy)
    }

    package static func note(_ message: String, remedy: Remedy? = nil) -> Notice {
        Notice(level: .note, message: message, remedy: remedy)
    }

    package static func warning(_ message: String, remedy: Remedy? = nil) -> Notice {
        Notice(level: .warning, message: message, remedy: remedy)
    }
}

/// Takes an operation's notices, on any thread. The command line passes one that prints them.
package typealias Notify = @Sendable (Notice) -> Void
