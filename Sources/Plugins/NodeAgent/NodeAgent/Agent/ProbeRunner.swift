import AgentCore
import Basics
import Documents
import HTTP
import NIOCore
import NIOPosix
import Objects
import PodRuntime
import Streams
import Views

/// Runs the checks of probes and of lifecycle hooks.
struct ProbeRunner: Sendable {
    struct Outcome: Sendable {
        var succeeded: Bool
        var output: String
        /// The runtime could not run the command, which says nothing about the container.
        var isError: Bool = false
        var warning: String?
    }

    let runtime: any ContainerRuntime
    let group: any EventLoopGroup

    func run(
        _ check: Probe.Check, timeoutSeconds: Int64, container: ContainerDescription, id: String,
        podIP: String
    ) async -> Outcome {
        // Only a pod on the host's network may have its probes sent to the host's loopback.
        let rule: DialRule = podIP == runtime.host.address ? .unrestricted : .forObjects
        switch check {
        case .exec(let command):
            return await exec(command, id, timeoutSeconds)
        case .http(let scheme, let host, let port, let path, let headers):
            guard let number = Self.number(port, container) else {
                return Outcome(succeeded: false, output: "invalid port")
            }
            let target = host.isEmpty ? podIP : host
            let isTLS = scheme.uppercased() == "HTTPS"
            return await http(
                target, number, Self.target(path), headers, timeoutSeconds, rule, isTLS: isTLS)
        case .tcp(let host, let port):
            guard let number = Self.number(port, container) else {
                return Outcome(succeeded: false, output: "invalid port")
            }
            return await tcp(host.isEmpty ? podIP : host, number, timeoutSeconds, rule)
        case .grpc(let port, let service):
            guard let number = Self.number(port, container) else {
                return Outcome(succeeded: false, output: "invalid port")
            }
            return await grpc(podIP, number, service: service, timeout: timeoutSeconds)
        }
    }

    /// A probe's command with the container's literal variables filled in.
    static func expanded(_ check: Probe.Check, _ container: ContainerDescription) -> Probe.Check {
        guard case .exec(let command) = check else { return check }
        let variables: [CoreV1.EnvVar] = CoreV1.Container(container.json).env
        var room: Int = Expansion.bytesMax
        return .exec(
            command.map { word in
                guard room > 0 else { return word }
                let text: String = Expansion.expand(word) { name in
                    variables.last { $0.name == name }?.value
                }
                room -= text.utf8.count
                return text
            })
    }

    static func number(_ port: Probe.Port, _ container: ContainerDescription) -> Int? {
        let number: Int
        switch port {
        case .number(let given): number = given
        case .name(let name):
            let ports: [CoreV1.ContainerPort] = CoreV1.Container(container.json).ports
            number = Int(ports.first { $0.name == name }?.containerPort ?? 0)
        }
        return (1...65_535).contains(number) ? number : nil
    }

    /// A path as a request target: absolute, with spaces and control characters escaped.
    private static func target(_ path: String) -> String {
        (path.hasPrefix("/") ? "" : "/")
            + PercentCoding.encode(path.utf8) { $0 > 0x20 && $0 < 0x7f }
    }

    private func exec(_ command: [String], _ id: String, _ timeout: Int64) async -> Outcome {
        do {
            let result = try await runtime.execSync(
                id, command: command, timeoutMilliseconds: timeout.secondsAsMilliseconds)
            if result.hasTimedOut {
                let text = "command timed out: \"\(command.joined(separator: " "))\" timed out "
                return Outcome(succeeded: false, output: text + "after \(timeout)s")
            }
            let output = String(result.output.prefix(10_240))
            return Outcome(succeeded: result.code == 0, output: output)
        } catch {
            return Outcome(succeeded: false, output: error.message, isError: true)
        }
    }

    private func tcp(_ host: String, _ port: Int, _ timeout: Int64, _ rule: DialRule) async
        -> Outcome
    {
        do {
            let channel = try await ClientBootstrap(group: group)
                .connectTimeout(.seconds(timeout)).channelInitializer(rule.enforce)
                .connect(host: host, port: port).get()
            try? await channel.close().get()
            return Outcome(succeeded: true, output: "")
        } catch {
            return Outcome(succeeded: false, output: Self.dialFailure(host, port, error))
        }
    }

    private static func dialFailure(_ host: String, _ port: Int, _ error: any Error) -> String {
        "dial tcp \(host):\(port): \(ConnectFailure.text(error))"
    }

    /// HTTP/1.1 by hand: only the response's head counts. As upstream, HTTPS takes any
    /// certificate: the pod is known by its address.
    private func http(
        _ host: String, _ port: Int, _ path: String, _ headers: [Probe.Header], _ timeout: Int64,
        _ rule: DialRule, isTLS: Bool, redirects: Int = 0
    ) async -> Outcome {
        let url = "Get \"\(isTLS ? "https" : "http")://\(host):\(port)\(path)\": "
        var request = "GET \(path.isEmpty ? "/" : path) HTTP/1.1\r\n"
        let names = headers.map { $0.name.lowercased() }
        if !names.contains("host") { request += "Host: \(host):\(port)\r\n" }
        if !names.contains("user-agent") { request += "User-Agent: kube-probe/1.36\r\n" }
        if !names.contains("accept") { request += "Accept: */*\r\n" }
        guard !headers.contains(where: { ($0.name + $0.value).contains(where: \.isNewline) }) else {
            return Outcome(succeeded: false, output: url + "a header contains a line break")
        }
        for header in headers { request += "\(header.name): \(header.value)\r\n" }
        request += "Connection: close\r\n\r\n"
        do {
            let line = StatusLine()
            let tls = isTLS ? try ClientTLS(trust: .anyServer, allowsOldVersions: true) : nil
            let channel = try await ClientBootstrap(group: group)
                .connectTimeout(.seconds(timeout))
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let pipeline = channel.pipeline.syncOperations
                        try tls?.add(to: channel, serverName: nil)
                        try pipeline.addHandler(StatusLineHandler(line, channel.eventLoop))
                    }.flatMap { rule.enforce(on: channel) }
                }
                .connect(host: host, port: port).get()
            channel.writeAndFlush(ByteBuffer(string: request), promise: nil)
            let timer = channel.eventLoop.scheduleTask(in: .seconds(timeout)) {
                channel.close(promise: nil)
            }
            let code = await withTaskCancellationHandler {
                await line.wait()
            } onCancel: {
                line.finish(nil)
            }
            timer.cancel()
            channel.close(promise: nil)
            if let code, [301, 302, 303, 307, 308].contains(code),
                let next = ProbeRedirect(
                    line.location, host: host, port: port, path: path, isTLS: isTLS)
            {
                guard redirects < 10 else {
                    return Outcome(succeeded: false, output: url + "too many redirects")
                }
                return await http(
                    host, next.port, Self.target(next.path), headers, timeout, rule,
                    isTLS: next.isTLS,
                    redirects: redirects + 1)
            }
            switch code {
            case .some(200..<300): return Outcome(succeeded: true, output: "")
            case .some(300..<400):
                let warning: String = "Probe terminated redirects, Response body: " + line.body
                return Outcome(succeeded: true, output: "", warning: warning)
            case .some(let code):
                let text = "HTTP probe failed with statuscode: \(code)"
                return Outcome(succeeded: false, output: text)
            case nil:
                return Outcome(
                    succeeded: false,
                    output: url + "context deadline exceeded (Client.Timeout exceeded while "
                        + "awaiting headers)")
            }
        } catch {
            let failure = Self.dialFailure(host, port, error)
            return Outcome(succeeded: false, output: url + failure)
        }
    }
}

/// The status code of an HTTP answer, once; nil when the connection ended without one.
private final class StatusLine: Sendable {
    private struct State {
        var code: Int?
        var isDone = false
        var location: String = ""
        var body: String = ""
        var waiter: CheckedContinuation<Int?, Never>?
    }
    private let state = Locked(State())

    var location: String { state.withLock { $0.location } }

    /// The part of a redirect's body that arrived together with its head.
    var body: String { state.withLock { $0.body } }

    func finish(_ code: Int?, location: String = "", body: String = "") {
        let waiter = state.withLock { state in
            guard !state.isDone else { return nil as CheckedContinuation<Int?, Never>? }
            state.isDone = true
            state.code = code
            state.location = location
            state.body = body
            defer { state.waiter = nil }
            return state.waiter
        }
        waiter?.resume(returning: code)
    }

    func wait() async -> Int? {
        await withCheckedContinuation { continuation in
            let (isDone, code) = state.withLock { state in
                if !state.isDone { state.waiter = continuation }
                return (state.isDone, state.code)
            }
            if isDone { continuation.resume(returning: code) }
        }
    }
}

private final class StatusLineHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let line: StatusLine
    private var buffer = ByteBuffer()

    init(_ line: StatusLine, _ eventLoop: any EventLoop) {
        self.line = line
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var part = unwrapInboundIn(data)
        guard buffer.readableBytes < 65_536 else { return }
        buffer.writeBuffer(&part)
        let view = buffer.readableBytesView
        guard let end = view.firstIndex(of: UInt8(ascii: "\n")) else { return }
        let words = String(decoding: view[..<end], as: UTF8.self).split(separator: " ")
        let isHTTP = words.first?.hasPrefix("HTTP/") == true && words.count >= 2
        let code: Int? = isHTTP ? Int(words[1].prefix(3)) : nil
        guard let code, (300..<400).contains(code) else { return line.finish(code) }
        let lines: [Substring] = String(decoding: view, as: UTF8.self)
            .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        guard let last = lines.dropLast().firstIndex(of: "") else { return }
        let header: Substring =
            lines[..<last].first { $0.lowercased().hasPrefix("location:") } ?? ""
        line.finish(
            code, location: String(header.dropFirst(9).drop { $0 == " " }),
            body: String(lines[(last + 1)...].joined(separator: "\n").prefix(1024)))
    }

    func channelInactive(context: ChannelHandlerContext) {
        line.finish(nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
