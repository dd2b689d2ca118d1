public import Basics
package import NIOCore

/// The answer to one request, for asynchronous code; any thread, one caller at a time.
public final class HTTPResponseWriter: Sendable {
    private struct State {
        var hasStarted = false
        var status: Int?
        var hasFinished = false
        var isCancelled = false
        var cutReason: String?
        var onCancel: [@Sendable () -> Void] = []
        var waiter: CheckedContinuation<Void, any Error>?
    }

    private let stream: any HTTPServerStream
    private let state = Locked(State())

    public init(_ stream: any HTTPServerStream) {
        self.stream = stream
    }

    /// Answers in one step.
    public func respond(status: Int, headers: HTTPHeaders = [:], body: Bytes = []) {
        state.withLock {
            precondition(!$0.hasStarted, "answered twice")
            $0.status = status
            $0.hasStarted = true
            $0.hasFinished = true
        }
        var headers = headers
        if headers.first("content-length") == nil { headers.add("content-length", "\(body.count)") }
        stream.respond(
            status: status, headers: headers, body: body.isEmpty ? nil : ByteBuffer(bytes: body))
    }

    /// Begins an answer whose body follows by `write`.
    public func start(status: Int, headers: HTTPHeaders = [:]) {
        state.withLock {
            precondition(!$0.hasStarted, "answered twice")
            $0.status = status
            $0.hasStarted = true
        }
        stream.sendHead(status: status, headers: headers)
    }

    /// Sends bytes; returns when the client keeps up, throws when it is gone.
    public func write(_ bytes: Bytes) async throws {
        if isCancelled { throw HTTPError.connectionClosed }
        stream.send(ByteBuffer(bytes: bytes))
        guard !stream.isWritable else { return }
        try await withCheckedThrowingContinuation { continuation in
            let gone = state.withLock {
                if $0.isCancelled { return true }
                $0.waiter = continuation
                return false
            }
            guard !gone else { return continuation.resume(throwing: HTTPError.connectionClosed) }
            stream.whenWritable { [weak self] in self?.takeWaiter()?.resume() }
        }
    }

    /// Ends the answer; without a `start` before, it is an empty 200.
    public func finish(trailers: HTTPHeaders = [:]) {
        let (first, again) = state.withLock {
            let result = (!$0.hasStarted, $0.hasFinished)
            $0.hasStarted = true
            $0.hasFinished = true
            return result
        }
        guard !again else { return }
        if first { stream.sendHead(status: 200, headers: ["content-length": "0"]) }
        stream.end(trailers: trailers)
    }

    /// Hands over the HTTP/1.1 connection, to switch protocols. `adopt` runs on its event loop
    /// before anything more is read. The caller sends the response.
    package func takeConnection<Adopted: Sendable>(
        _ adopt: @escaping @Sendable (any Channel) throws -> Adopted
    ) async throws -> Adopted {
        guard let stream = stream as? HTTP1Stream else {
            throw HTTPError(.protocolViolation, "an upgrade requires HTTP/1.1")
        }
        state.withLock {
            $0.hasStarted = true
            $0.hasFinished = true
        }
        return try await stream.eventLoop.flatSubmit { stream.detach().flatMapThrowing(adopt) }
            .get()
    }

    /// Breaks the answer off so that the client sees it as incomplete.
    public func abort() {
        state.withLock {
            $0.hasStarted = true
            $0.hasFinished = true
        }
        stream.reset()
    }

    /// That of the request's connection.
    public var pass: ConnectionPass? { stream.pass }
    /// What `respond` or `start` was given.
    public var status: Int? { state.withLock { $0.status } }
    public var hasStarted: Bool { state.withLock { $0.hasStarted } }
    public var isCancelled: Bool { state.withLock { $0.isCancelled } }

    /// Calls back when the client goes away; at once if it has gone.
    public func onCancel(_ callback: @escaping @Sendable () -> Void) {
        let gone = state.withLock {
            if !$0.isCancelled { $0.onCancel.append(callback) }
            return $0.isCancelled
        }
        if gone { callback() }
    }

    /// Why the server has cancelled the request. Nil if it has not, or if the client has left.
    package var cutReason: String? { state.withLock { $0.cutReason } }

    package func cancel(because reason: String? = nil) {
        let (callbacks, waiter) = state.withLock {
            $0.cutReason = $0.cutReason ?? reason
            $0.isCancelled = true
            let result = ($0.onCancel, $0.waiter)
            $0.onCancel = []
            $0.waiter = nil
            return result
        }
        waiter?.resume(throwing: HTTPError.connectionClosed)
        for callback in callbacks { callback() }
    }

    private func takeWaiter() -> CheckedContinuation<Void, any Error>? {
        state.withLock {
            let waiter = $0.waiter
            $0.waiter = nil
            return waiter
        }
    }
}
