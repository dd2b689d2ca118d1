/// How much of a container's log a node keeps.
public struct LogLimits: Sendable, Equatable {
    /// A larger file is rotated.
    public var bytesMax: Int = 10 << 20
    /// The current file is one of them.
    public var filesMax: Int = 5

    public init() {}
}
