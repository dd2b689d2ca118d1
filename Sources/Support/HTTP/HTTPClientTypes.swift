public import Basics
public import NIOCore

/// A request to send over an `HTTPClientConnection`.
public struct HTTPClientRequest: Sendable {
    public var method: String
    /// Path and query as they go out.
    public var target: String
    public var headers: HTTPHeaders
    /// The host dialled if nil.
    public var authority: String?

    public init(
        method: String = "GET", target: String, headers: HTTPHeaders = [:],
        authority: String? = nil
    ) {
        self.method = method
        self.target = target
        self.headers = headers
        self.authority = authority
    }
}

/// A whole answer.
public struct HTTPClientResponse: Sendable {
    public var status: Int
    public var headers: HTTPHeaders
    public var body: Bytes
    public var trailers: HTTPHeaders

    public init(status: Int, headers: HTTPHeaders, body: Bytes, trailers: HTTPHeaders) {
        self.status = status
        self.headers = headers
        self.body = body
        self.trailers = trailers
    }
}

/// Gets one answer, on the connection's event loop. Ends with exactly one of `receiveEnd` and
/// `failed`.
public protocol HTTPResponseReceiver: AnyObject, Sendable {
    func receiveHead(status: Int, headers: HTTPHeaders)
    /// For proxies, which must keep a response that consists of headers alone in one frame.
    func receiveHead(status: Int, headers: HTTPHeaders, endsStream: Bool)
    /// Bytes of the body; they are given back with `HTTPClientStream.consumed`.
    func receive(_ bytes: ByteBuffer)
    func receiveEnd(trailers: HTTPHeaders)
    func failed(_ error: HTTPError)
}

extension HTTPResponseReceiver {
    public func receiveHead(status: Int, headers: HTTPHeaders, endsStream: Bool) {
        receiveHead(status: status, headers: headers)
    }
}

/// The asking half of one request; any thread.
public protocol HTTPClientStream: AnyObject, Sendable {
    var eventLoop: any EventLoop { get }
    func send(_ bytes: ByteBuffer)
    var bufferedBytes: Int { get }
    func whenWritable(_ callback: @escaping @Sendable () -> Void)
    /// The request is complete; the answer may still come.
    func end()
    /// Gives the request up: RST_STREAM. The receiver gets `failed`.
    func cancel()
    func consumed(_ count: Int)
}
