import Basics

/// How a call ended, in gRPC's terms.
public struct GRPCStatus: Error, Sendable, Hashable, CustomStringConvertible {
    public enum Code: Int, Sendable, Hashable, CaseIterable {
        case ok = 0
        case cancelled, unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists
        case permissionDenied, resourceExhausted, failedPrecondition, aborted, outOfRange
        case unimplemented, internalError, unavailable, dataLoss, unauthenticated
    }

    public var code: Code
    /// Whether the call was not sent because nothing listens on the server's port.
    package var isConnectionRefused: Bool = false
    public var message: String

    public init(_ code: Code, _ message: String = "") {
        self.code = code
        self.message = message
    }

    public static let ok = GRPCStatus(.ok)
    /// etcd's words for a server that has too much to do.
    public static let tooManyRequests = GRPCStatus(
        .resourceExhausted, "etcdserver: too many requests")

    /// The server has done nothing, and another one may serve. These are the only words on which
    /// etcd's Go client sends a write again.
    public static let tryElsewhere = GRPCStatus(.unavailable, "there is no connection available")

    /// A request that ends before its message does.
    public static let requestCutShort = GRPCStatus(
        .internalError, "grpc: request ends within a message")
    /// A request that ends before the one message that the call takes.
    public static let requestWithoutMessage = GRPCStatus(
        .internalError, "grpc: request without a message")

    public var description: String { "\(code): \(message)" }
}

extension GRPCStatus.Code {
    /// The name that grpc-go and its metrics use.
    public var name: String {
        switch self {
        case .ok: "OK"
        case .cancelled: "Canceled"
        case .unknown: "Unknown"
        case .invalidArgument: "InvalidArgument"
        case .deadlineExceeded: "DeadlineExceeded"
        case .notFound: "NotFound"
        case .alreadyExists: "AlreadyExists"
        case .permissionDenied: "PermissionDenied"
        case .resourceExhausted: "ResourceExhausted"
        case .failedPrecondition: "FailedPrecondition"
        case .aborted: "Aborted"
        case .outOfRange: "OutOfRange"
        case .unimplemented: "Unimplemented"
        case .internalError: "Internal"
        case .unavailable: "Unavailable"
        case .dataLoss: "DataLoss"
        case .unauthenticated: "Unauthenticated"
        }
    }
}

extension GRPCStatus {
    /// Trailers that end a call, the message percent-encoded as gRPC demands.
    var trailers: HTTPHeaders {
        var headers = HTTPHeaders()
        headers.appendLowered("grpc-status", String(code.rawValue))
        if !message.isEmpty {
            let text = PercentCoding.encode(message.utf8) { $0 >= 0x20 && $0 <= 0x7e && $0 != 0x25 }
            headers.appendLowered("grpc-message", text)
        }
        return headers
    }

    /// Reads the trailers of an answer; nil if there is no status among them.
    public init?(trailers: HTTPHeaders) {
        guard let text = trailers.first("grpc-status"), let number = Int(text) else { return nil }
        code = Code(rawValue: number) ?? .unknown
        message = PercentCoding.decode(trailers.first("grpc-message") ?? "")
    }
}
