import AgentCore
import Basics
import Documents
import NIOCore
import NIOPosix
import NodeAgent
import PodRuntime
import Streams
import Testing

@Suite(.timeLimit(.minutes(2))) struct HTTPProbeTests {
    /// Sends the next of its texts to each request, and leaves the connection open.
    private final class Script: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer

        let texts: Locked<[String]>
        let requests = Watched<[(text: String, channel: any Channel)]>([])

        init(_ texts: [String]) { self.texts = Locked(texts) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let (text, channel) = (String(buffer: unwrapInboundIn(data)), context.channel)
            if text.utf8.first == 0x16 {
                let refusal = ByteBuffer(string: "HTTP/1.1 400 Bad Request\r\n\r\n")
                return channel.writeAndFlush(refusal, promise: nil)
            }
            guard text.hasPrefix("GET") else { return }
            let answer: String = texts.withLock { $0.isEmpty ? "" : $0.removeFirst() }
            channel.writeAndFlush(ByteBuffer(string: answer), promise: nil)
            requests.update { $0.append((text, channel)) }
        }
    }

    private func run(
        _ script: Script, isHook: Bool = false, isTLS: Bool = false, rule: DialRule = .unrestricted,
        within deadline: Duration = .seconds(60)
    ) async throws -> ProbeOutcome {
        let group = MultiThreadedEventLoopGroup.singleton
        let server: any Channel = try await ServerBootstrap(group: group)
            .childChannelInitializer { $0.pipeline.addHandler(script) }
            .bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        let header: JSON = ["name": "Authorization", "value": "fig"]
        let check = Probe.Check(["httpGet": ["port": 80, "httpHeaders": [header]]])
        var headers: [Probe.Header] = []
        if case .http(_, _, _, _, let given) = check { headers = given }
        try #require(headers.count == 1)
        let probe = HTTPProbe(
            host: "127.0.0.1", port: server.localAddress?.port ?? 0, path: "a b", isTLS: isTLS,
            headers: headers)
        return await probe.run(
            on: ProbeClient(group: group), rule: rule, within: deadline, isHook: isHook)
    }

    private func head(_ status: Int, _ more: String = "", length: Int = 0) -> String {
        "HTTP/1.1 \(status) X\r\nContent-Length: \(length)\r\n\(more)\r\n"
    }

    @Test(arguments: [200, 304, 404, 503], [true, false])
    func `Only a probe looks at the status`(status: Int, isHook: Bool) async throws {
        let script = Script([head(status)])
        #expect(try await run(script, isHook: isHook).succeeded == (isHook || status < 400))
        let request: String = script.requests.value.first?.text ?? ""
        #expect(request.hasPrefix("GET /a%20b HTTP/1.1") && request.contains("Connection: close"))
    }

    @Test(arguments: [true, false])
    func `Only a hook falls back to plain HTTP, without its credentials`(isHook: Bool) async throws
    {
        let script = Script([head(200)])
        let outcome: ProbeOutcome = try await run(script, isHook: isHook, isTLS: true)
        #expect(outcome.succeeded == isHook && (outcome.warning != nil) == isHook)
        guard isHook else { return }
        await script.requests.wait { !$0.isEmpty }
        #expect(script.requests.value.map { $0.text.contains("fig") } == [false])
    }

    @Test func `The body is waited for, up to 10 KiB`() async throws {
        let stalled = try await run(Script([head(200, length: 5) + "ab"]), within: .seconds(1))
        #expect(!stalled.succeeded && stalled.output.contains("deadline exceeded"))
        let long = Script([head(200, length: 1 << 20) + String(repeating: "x", count: 10 << 10)])
        #expect(try await run(long).succeeded)
    }

    @Test func `A redirect is followed only on the same host`() async throws {
        let near = Script([head(302, "Location: /next\r\n"), head(500)])
        #expect(try await run(near).output == "HTTP probe failed with statuscode: 500")
        let far = try await run(Script([head(302, "Location: http://elsewhere.test/\r\n")]))
        #expect(far.succeeded && far.warning != nil)
    }

    @Test func `Lines may end with a bare LF, and a body stays as it is`() async throws {
        let moved = "HTTP/1.1 302 Found\nLocation: /next\r\n\n"
        let outcome = try await run(Script([moved, "HTTP/1.1 304 X\nA: b\n\n"]))
        #expect(outcome.succeeded && outcome.warning != nil)
        let other = try await run(Script(["HTTP/1.1 300 X\nContent-Length: 4\n\na\n\nb"]))
        #expect(other.warning == "Probe terminated redirects, Response body: a\n\nb")
    }

    @Test(arguments: 0..<5) func `A careless head passes`(index: Int) async throws {
        let more: [String] = [
            "X-A : b", "Content-Length: 0", "Transfer-Encoding: chunked", "A: b\r\n c",
            "A: " + String(repeating: "x", count: 100_000),
        ]
        let text: String = head(200, more[index] + "\r\n") + (index == 2 ? "0\r\n\r\n" : "")
        #expect(try await run(Script(["HTTP/1.1 103 X\nA : b\n\n" + text])).succeeded)
    }

    @Test func `The rule keeps a probe from the loopback`() async throws {
        let script = Script([head(200)])
        let outcome: ProbeOutcome = try await run(script, rule: DialRule(exempt: []))
        #expect(outcome.output.contains("not allowed") && script.requests.value.isEmpty)
    }
}
