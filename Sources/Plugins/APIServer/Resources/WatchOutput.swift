import Basics
import HTTP
import Objects

/// Carries the events of one watch to its client.
protocol WatchOutput: Sendable {
    /// If false, each write must hold exactly one event.
    var takesBatches: Bool { get }

    /// Takes events as a response's body has them. Waits for a slow client, and throws if it left.
    func write(_ events: Bytes) async throws
    /// Calls back when the client has left.
    func onCancel(_ callback: @escaping @Sendable () -> Void)
    func end() async
}

extension HTTPResponseWriter: WatchOutput {
    var takesBatches: Bool { true }

    func end() { finish() }
}

extension RequestContext {
    /// Begins the response to a watch. Nil if the client has left.
    func startWatch(on writer: HTTPResponseWriter) async throws(APIError) -> (any WatchOutput)? {
        if request.head.asksForWebSocket { return try await WatchSocket.open(self, writer) }
        var headers: HTTPHeaders = [
            "content-type": representation.watchContentType, "cache-control": "no-cache, private",
        ]
        headers.auditID = request.head.headers.auditID
        writer.start(status: 200, headers: headers)
        return writer
    }
}
