public import Pipeline
public import Streams

/// What the plugins of one process share.
public struct PluginEnvironment: Sendable {
    /// Its cache must have the scope `registry`. Without it, each plugin has its own.
    public var pipeline: WritePipeline?
    /// Reaches conversion webhooks.
    public var backends: BackendClient?
    /// Where crashes are recorded; nil for nowhere.
    public var crashDirectory: String?
    /// Called with true when a plugin starts leading, and with false when it stops.
    public var onLeadership: @Sendable (Bool) -> Void = { _ in }

    public init() {}
}
