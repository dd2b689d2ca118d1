package import AgentCore
import Basics
import CNode
package import Documents
import Glibc
package import HTTP
import Host
import NIOCore
import NIOPosix
import PodRuntime

/// Why a driver could not do something. The text names the driver.
package struct DriverError: Error, Sendable, CustomStringConvertible {
    package let code: GRPCStatus.Code
    package let description: String

    package init(_ description: String, code: GRPCStatus.Code = .unavailable) {
        self.code = code
        self.description = description
    }

    /// Whether the call is known to be over, and not perhaps still at work in the driver.
    package var isFinal: Bool {
        ![.cancelled, .deadlineExceeded, .unavailable, .resourceExhausted, .aborted].contains(code)
    }
}

extension DriverFailure {
    /// What an error of a call says about its outcome.
    package init(_ error: any Error) {
        self.init(RuntimeError("Error", error).message)
        if let error = error as? DriverError, error.isFinal {
            kind = error.code == .notFound ? .notFound : .refused
        } else if let reason: String = (error as? RuntimeError)?.reason {
            if reason == RuntimeError.attachmentLimit { kind = .attachmentLimit }
            if reason == RuntimeError.interrupted { kind = .interrupted }
        }
    }
}

/// A program that serves gRPC on a socket in the kubelet root. Each call has its own connection,
/// so a driver that hangs or restarts leaves nothing behind.
package struct Driver: Sendable {
    private static let answerBytesMax: Int = 4 << 20
    private static let slowMilliseconds: UInt64 = 5_000
    private static let serials: Locked<Int> = Locked(0)

    package let name: String
    /// Such as "CSI driver example.com", for messages.
    package let title: String
    /// Tells the registrations of one name apart.
    package let serial: Int
    /// The kubelet root as the driver names it.
    package let root: String
    package var versions: [String] = []
    /// The pod that waits for the calls, and gets an event if one is slow.
    private var pod: String?
    private let socket: String
    private let host: DriverHost

    /// `endpoint` is the socket's path as the driver knows it.
    package init(_ kind: String, name: String, endpoint: String, host: DriverHost) {
        (self.name, self.host, title) = (name, host, "\(kind) \(name)")
        serial = Self.serials.withLock { exchange(&$0, with: $0 + 1) }
        let path: String = endpoint.hasPrefix("unix://") ? String(endpoint.dropFirst(7)) : endpoint
        root = path.hasPrefix(host.root + "/") ? host.root : DriverHost.standardRoot
        socket = path.hasPrefix(root + "/") ? host.root + path.dropFirst(root.count) : path
    }

    /// The same driver, for calls on behalf of a pod.
    package func serving(_ uid: String) -> Driver {
        var copy: Driver = self
        copy.pod = uid
        return copy
    }

    /// Calls a method with one message each way. Cancelling the task cancels the call.
    package func call<Response: WireMessage>(
        _ method: String, _ request: any WireMessage = DriverEmpty(),
        within deadline: Duration? = nil
    ) async throws(DriverError) -> Response {
        let (channel, descriptor): (GRPCChannel, Int32) = try await connect(method)
        defer {
            channel.close()
            close(descriptor)
        }
        let answer = Watched<Result<Bytes, GRPCStatus>?>(nil)
        let bytes: Bytes = request.protobufBytes
        let limit: Int64 = (deadline ?? DriverCall.driverDeadline).wholeMilliseconds
        channel.unary(method, bytes, timeoutMilliseconds: limit) { result in
            answer.update { $0 = result }
        }
        await answer.wait(milliseconds: Self.slowMilliseconds) { $0 != nil }
        if answer.value == nil, let pod, !Task.isCancelled {
            host.warn(pod, "SlowDriver", failure(method, .ok, "no answer yet").description)
        }
        await answer.wait { $0 != nil }
        switch answer.value ?? .failure(GRPCStatus(.cancelled, "the call was cancelled")) {
        case .success(let bytes): return try decode(bytes, from: method)
        case .failure(let status): throw failure(method, status.code, "\(status)")
        }
    }

    /// Calls a method whose answer is replaced as it changes, and gives each to `body`. Answers
    /// that are replaced while `body` runs are skipped. Returns only by throwing.
    package func watch<Response: WireMessage>(
        _ method: String, _ body: (Response) async throws(DriverError) -> Void
    ) async throws(DriverError) -> Never {
        let (channel, descriptor): (GRPCChannel, Int32) = try await connect(method)
        defer {
            channel.close()
            close(descriptor)
        }
        let receiver = LatestMessage()
        let stream: GRPCClientStream = channel.stream(method, receiver: receiver)
        stream.send([])
        stream.end()
        while true {
            await receiver.state.wait { $0.message != nil || $0.end != nil }
            let taken: LatestMessage.State = receiver.state.update {
                exchange(&$0, with: LatestMessage.State(end: $0.end))
            }
            guard taken.end == nil, let bytes: Bytes = taken.message, !Task.isCancelled else {
                throw failure(method, .unavailable, "ended: \(taken.end ?? GRPCStatus(.cancelled))")
            }
            try await body(decode(bytes, from: method))
            try? await Task.sleep(for: .milliseconds(100))
            stream.consumed(messageBytes: taken.byteCount)
        }
    }

    /// An error that names the driver and the method.
    package func failure(_ method: String, _ code: GRPCStatus.Code, _ text: String) -> DriverError {
        let call: Substring = method.split(separator: "/").last ?? ""
        return DriverError("\(title): \(call): \(text.prefix(600))", code: code)
    }

    private func decode<Response: WireMessage>(_ bytes: Bytes, from method: String)
        throws(DriverError)
        -> Response
    {
        guard let response = try? Response(protobuf: bytes) else {
            throw failure(method, .aborted, "the answer is malformed")
        }
        return response
    }

    /// Whether its socket accepts a connection. A driver that has crashed leaves the file behind.
    package func isListening() async -> Bool {
        guard let descriptor: Int32 = await openSocket() else { return false }
        defer { close(descriptor) }
        let channel: (any Channel)? = try? await ClientBootstrap(group: host.runtime.group)
            .connect(unixDomainSocketPath: "/proc/self/fd/\(descriptor)").get()
        channel?.close(promise: nil)
        return channel != nil
    }

    /// A socket's address holds 107 bytes, so the socket is named by a descriptor.
    private func openSocket() async -> Int32? {
        let opened: Int32? = try? await host.runtime.blocking { [socket, root = host.root] in
            guard let path = Files.resolved(socket), path.hasPrefix(root + "/") else { return -1 }
            return unsafe martlet_open_entry(AT_FDCWD, path)
        }
        return opened.flatMap { $0 >= 0 ? $0 : nil }
    }

    private func connect(_ method: String) async throws(DriverError) -> (GRPCChannel, Int32) {
        guard let descriptor: Int32 = await openSocket() else {
            throw failure(method, .unavailable, "\(socket) is not a socket in \(host.root)")
        }
        let channel = GRPCChannel(
            endpoints: [.init(unixPath: "/proc/self/fd/\(descriptor)")], tls: nil,
            group: host.runtime.group)
        channel.answerBytesMax = Self.answerBytesMax
        return (channel, descriptor)
    }
}

private final class LatestMessage: GRPCClientReceiver {
    struct State: Sendable {
        var message: Bytes?
        /// Of all messages since the last was taken.
        var byteCount: Int = 0
        var end: GRPCStatus?
    }

    let state: Watched<State> = Watched(State())

    func receive(_ message: Bytes) {
        state.update {
            $0.message = message
            $0.byteCount += message.count
        }
    }

    func finished(_ status: GRPCStatus) { state.update { $0.end = status } }
}
