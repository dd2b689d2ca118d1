public import Logging

extension Logger {
    /// Drops every message.
    public static let silent: Logger = Logger(label: "martlet") { _ in SwiftLogNoOpLogHandler() }

    /// Passes the text of each message to `write`, which may be called from any thread.
    public init(lines write: @escaping @Sendable (String) -> Void) {
        self.init(label: "martlet") { _ in LineHandler { _, text in write(text) } }
    }

    /// Logs routine progress.
    public func info(_ text: String) { log(level: .info, "\(text)") }
    /// Logs a problem that Martlet works around or retries.
    public func warning(_ text: String) { log(level: .warning, "\(text)") }
    /// Logs a problem that needs an operator.
    public func error(_ text: String) { log(level: .error, "\(text)") }
}

/// A log handler that hands the level and the text of each message to a function.
public struct LineHandler: LogHandler {
    public var logLevel: Logger.Level = .info
    public var metadata: Logger.Metadata = [:]
    private let write: @Sendable (Logger.Level, String) -> Void

    /// `write` may be called from any thread.
    public init(_ write: @escaping @Sendable (Logger.Level, String) -> Void) { self.write = write }

    public subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    /// Metadata follows the text as `key=value`, in the order of the keys.
    public func log(event: LogEvent) {
        let fields: Logger.Metadata = metadata.merging(event.metadata ?? [:]) { _, own in own }
        let suffix: [String] = fields.map { " \($0.key)=\($0.value)" }.sorted()
        write(event.level, event.message.description + suffix.joined())
    }
}
