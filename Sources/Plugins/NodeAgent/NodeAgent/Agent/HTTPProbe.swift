package import AgentCore
import Basics
import HTTP
import NIOCore
package import Streams

/// The request of an `httpGet` probe or hook.
package struct HTTPProbe: Sendable {
    /// As much of a body is read as a kubelet does, so that a handler can finish its work.
    private static let bodyBytesMax: Int = 10 << 10
    private static let redirectsMax: Int = 10
    /// What `TLSFailure` says of an answer that is no TLS record.
    private static let notTLS: String = "what came is not TLS"

    private let host: String
    private var port: Int
    private var target: String
    private var isTLS: Bool
    private var headers: [Probe.Header]

    package init(host: String, port: Int, path: String, isTLS: Bool, headers: [Probe.Header]) {
        (self.host, self.port, target) = (host, port, Self.target(path))
        (self.isTLS, self.headers) = (isTLS, headers)
    }

    /// A path as a request target: absolute, with spaces and control characters escaped.
    private static func target(_ path: String) -> String {
        (path.hasPrefix("/") ? "" : "/")
            + PercentCoding.encode(path.utf8) { $0 > 0x20 && $0 < 0x7f }
    }

    /// A probe succeeds with a status from 200 to 399. A hook succeeds with any, even if its body
    /// breaks off.
    package func run(
        on client: ProbeClient, rule: DialRule, within deadline: Duration, isHook: Bool
    ) async -> ProbeOutcome {
        let url: String = "Get \"\(isTLS ? "https" : "http")://\(host):\(port)\(target)\": "
        guard !headers.contains(where: { ($0.name + $0.value).contains(where: \.isNewline) }) else {
            return ProbeOutcome(succeeded: false, output: url + "a header contains a line break")
        }
        let isAnswered = Locked(false)
        do {
            let limit = UInt64(clamping: deadline.wholeMilliseconds)
            let (status, body): (Int, Bytes) = try await withTimeout(milliseconds: limit) {
                let response: BackendResponse = try await follow(client, rule, isHook: isHook)
                defer { response.body.close() }
                isAnswered.withLock { $0 = true }
                var body: Bytes = []
                while body.count < Self.bodyBytesMax, let part = try await response.body.read() {
                    body += part.readableBytesView
                }
                return (response.status, body)
            }
            if isHook || (200..<300).contains(status) {
                return ProbeOutcome(succeeded: true, output: "")
            }
            guard (300..<400).contains(status) else {
                let text: String = "HTTP probe failed with statuscode: \(status)"
                return ProbeOutcome(succeeded: false, output: text)
            }
            let text = String(decoding: body.prefix(1_024), as: UTF8.self)
            let warning: String = "Probe terminated redirects, Response body: " + text
            return ProbeOutcome(succeeded: true, output: "", warning: warning)
        } catch {
            if isHook, isTLS, "\(error)".contains(Self.notTLS) {
                return await runPlain(on: client, rule: rule, within: deadline)
            }
            let hasHead: Bool = isAnswered.withLock { $0 }
            if isHook, hasHead { return ProbeOutcome(succeeded: true, output: "") }
            var text: String = url + "\(error)"
            if (error as? HTTPError)?.code == .timeout {
                text += " (Client.Timeout exceeded while "
                text += hasHead ? "reading body)" : "awaiting headers)"
            }
            return ProbeOutcome(succeeded: false, output: text)
        }
    }

    /// Kubelets once sent every hook as plain HTTP, so they still repeat one that way if the server
    /// speaks no TLS. Credentials stay behind.
    private func runPlain(on client: ProbeClient, rule: DialRule, within deadline: Duration) async
        -> ProbeOutcome
    {
        var plain: HTTPProbe = self
        plain.isTLS = false
        plain.headers.removeAll { $0.name.lowercased() == "authorization" }
        var outcome = await plain.run(on: client, rule: rule, within: deadline, isHook: true)
        outcome.warning =
            "\(host):\(port) does not speak HTTPS, so the hook was sent as plain HTTP; "
            + "set its scheme to HTTP"
        return outcome
    }

    /// Follows redirects on the same host, and returns the head of the last response.
    private func follow(_ client: ProbeClient, _ rule: DialRule, isHook: Bool) async throws
        -> BackendResponse
    {
        var next: HTTPProbe = self
        for _ in 0...Self.redirectsMax {
            let response: BackendResponse = try await client.open(
                next.request(isHook: isHook), host: host, port: next.port, isTLS: next.isTLS,
                rule: rule)
            guard [301, 302, 303, 307, 308].contains(response.status),
                let redirect = ProbeRedirect(
                    response.headers.first("location") ?? "", host: host, port: next.port,
                    path: next.target, isTLS: next.isTLS)
            else { return response }
            response.body.close()
            (next.port, next.isTLS) = (redirect.port, redirect.isTLS)
            next.target = Self.target(redirect.path)
        }
        throw HTTPError(.protocolViolation, "too many redirects")
    }

    private func request(isHook: Bool) -> HTTPClientRequest {
        var request = HTTPClientRequest(target: target)
        let agent: String = isHook ? "kube-lifecycle/1.36" : "kube-probe/1.36"
        for (name, value) in [("user-agent", agent), ("accept", "*/*")]
        where !headers.contains(where: { $0.name.lowercased() == name }) {
            request.headers.add(name, value)
        }
        for header in headers { request.headers.add(header.name.lowercased(), header.value) }
        request.authority = request.headers.first("host")
        return request
    }
}
