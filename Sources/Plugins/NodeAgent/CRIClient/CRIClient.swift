import Basics
import Documents
import HTTP
public import NIOCore

public struct CRIError: Error, Sendable, CustomStringConvertible {
    public enum Cause: Sendable {
        /// The runtime is down or starting. The call may or may not have taken effect.
        case unavailable
        case notFound
        case timedOut
        case other
    }

    public var cause: Cause
    public var description: String
}

/// A connection to a container runtime's Unix socket. Cancelling a task cancels its call.
public struct CRIClient: Sendable {
    public let socketPath: String
    public let metrics: CallMetrics = CallMetrics()
    private let channel: GRPCChannel
    private var retriesWhileUnavailable: Bool = false

    public init(socketPath: String, group: any EventLoopGroup) {
        self.socketPath = socketPath
        channel = GRPCChannel(endpoints: [.init(unixPath: socketPath)], tls: nil, group: group)
    }

    /// The same connection, with calls that are repeated for as long as the runtime is down.
    public var retrying: CRIClient {
        var copy: CRIClient = self
        copy.retriesWhileUnavailable = true
        return copy
    }

    public func close() { channel.close() }

    /// Calls `handler` whenever containerd reaps a container, until the connection ends. This is
    /// containerd's own API, because its CRI has no events before 1.7. Other runtimes refuse it.
    public func watchExits(_ handler: @escaping @Sendable () -> Void) async throws(CRIError) {
        let _: CRIIdentifier = try await exchange(
            "/containerd.services.events.v1.Events/Subscribe",
            CRIIdentifier("topic==\"/tasks/delete\""), seconds: Int64(Int32.max),
            onMessage: handler)
    }

    func call<Response: WireMessage>(
        _ method: String, _ request: any WireMessage, service: String = "Runtime",
        seconds: Int64 = 120
    ) async throws(CRIError) -> Response {
        while true {
            let start = MonotonicTime.now()
            do throws(CRIError) {
                let response: Response = try await exchange(
                    "/runtime.v1.\(service)Service/\(method)", request, seconds: seconds
                ) {}
                metrics.record(method, since: start, hasFailed: false)
                return response
            } catch {
                metrics.record(method, since: start, hasFailed: true)
                guard retriesWhileUnavailable, error.cause == .unavailable, !Task.isCancelled
                else { throw error }
                try? await Task.sleep(for: .milliseconds(250))
            }
        }
    }

    private func exchange<Response: WireMessage>(
        _ path: String, _ request: any WireMessage, seconds: Int64,
        onMessage: @escaping @Sendable () -> Void
    ) async throws(CRIError) -> Response {
        do {
            let bytes: Bytes = request.protobufBytes
            let promise: EventLoopPromise<Bytes> = channel.eventLoop.makePromise()
            let receiver = CallReceiver(promise, onMessage: onMessage)
            let stream: GRPCClientStream = channel.stream(path, receiver: receiver)
            receiver.stream.withLock { $0 = stream }
            stream.send(bytes)
            stream.end()
            let limit: TimeAmount = .seconds(min(seconds, Int64(Int32.max)))
            let timer: Scheduled<Void> = channel.eventLoop.scheduleTask(in: limit) {
                promise.fail(GRPCStatus(.deadlineExceeded, "\(path) took over \(seconds)s"))
                stream.cancel()
            }
            defer { timer.cancel() }
            let response: Bytes = try await withTaskCancellationHandler {
                try await promise.futureResult.get()
            } onCancel: {
                stream.cancel()
            }
            return try Response(protobuf: response)
        } catch let status as GRPCStatus {
            throw failure(status)
        } catch {
            throw CRIError(cause: .other, description: "\(path): \(error)")
        }
    }

    private func failure(_ status: GRPCStatus) -> CRIError {
        // cri-dockerd passes on the words of Docker's client, without a code.
        func says(_ phrases: String...) -> Bool {
            status.code == .unknown && phrases.contains { status.message.contains($0) }
        }
        if says("No such container: ") {
            return CRIError(cause: .notFound, description: status.message)
        }
        if status.code == .unavailable || status.message == "server is not initialized yet"
            || says("Cannot connect to the Docker daemon", "cannot connect to the Docker daemon")
            || says("error during connect: ")
        {
            return CRIError(
                cause: .unavailable,
                description: "the container runtime is unavailable: \(status.message)")
        }
        let causes: [GRPCStatus.Code: CRIError.Cause] = [
            .notFound: .notFound, .deadlineExceeded: .timedOut,
        ]
        return CRIError(cause: causes[status.code] ?? .other, description: status.message)
    }
}

extension CRIIdentifier {
    init(_ id: String) {
        self.init()
        self.id = id
    }
}
