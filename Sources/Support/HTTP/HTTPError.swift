/// Why a connection or a request over it failed.
public struct HTTPError: Error, Sendable, Hashable, CustomStringConvertible {
    public enum Code: Sendable, Hashable {
        case connect, tls, closed, reset, refused, timeout, cancelled, tooLarge, protocolViolation
    }

    public var code: Code
    public var message: String

    public init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }

    public var description: String { message }

    static let connectionClosed = HTTPError(.closed, "connection closed")

    /// - Parameter place: the other side's address.
    static func connectionClosed(_ place: String, _ reason: String = "") -> HTTPError {
        HTTPError(.closed, "\(place): connection closed\(reason)")
    }

    static let cancelled = HTTPError(.cancelled, "request cancelled")
}
