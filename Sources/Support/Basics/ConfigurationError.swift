/// A fault in a file that configures access control.
public struct ConfigurationError: Error, Sendable, CustomStringConvertible {
    public let description: String

    package init(_ description: String) { self.description = description }
}
