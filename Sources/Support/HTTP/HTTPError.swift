/// Why a connection or a request over it failed.
public struct HTTPError: Error, Sendable, Hashable, CustomStringConvertible {
    public enum Code: Sendable, Hashable {
        case connect, tls, closed, reset, refused, timeout, cancelled, tooLarge, protocolViolation
    }

    public var code: Code
    public var message: String
    /// Whether the other machine has answered that nothing listens on the port.
    public private(set) var isConnectionRefused: Bool = false

    public init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }

    /// The failure of a connection attempt. Its message begins with `place`.
    public init(connecting place: String, cause: any Error) {
        self.init(.connect, "\(place): \(ConnectFailure.text(cause))")
        isConnectionRefused = ConnectFailure.isRefusal(cause)
    }

    public var description: String { message }

    static let connectionClosed = HTTPError(.closed, "connection closed")

    /// - Parameter place: the other side's address.
    static func connectionClosed(_ place: String, _ reason: String = "") -> HTTPError {
        HTTPError(.closed, "\(place): connection closed\(reason)")
    }

    static let cancelled = HTTPError(.cancelled, "request cancelled")
}
