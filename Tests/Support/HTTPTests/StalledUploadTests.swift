import Basics
import HTTP
import NIOCore
import Testing

/// What the transport does about strangers, and about bodies that do not end.
@Suite(.timeLimit(.minutes(2)))
struct StalledUploadTests {
    private final class Answer: HTTPResponseReceiver {
        let trailers = Signal<HTTPHeaders>()

        func receiveHead(status: Int, headers: HTTPHeaders) {}
        func receive(_ bytes: ByteBuffer) {}
        func receiveEnd(trailers: HTTPHeaders) { self.trailers.send(trailers) }
        func failed(_ error: HTTPError) { trailers.send([:]) }
    }

    /// Consumes nothing of `/held`, reads `/wanted`, and answers the rest at its head.
    private final class Door: HTTPHandler, HTTPRequestReceiver {
        let received = Locked(0)
        let held = Signal<any HTTPServerStream>()

        func handle(_ head: HTTPRequestHead, _ stream: any HTTPServerStream)
            -> any HTTPRequestReceiver
        {
            if head.query == "token" { stream.pass?.vouch() }
            switch head.path {
            case "/held":
                held.send(stream)
                return self
            case "/wanted":
                stream.sendContinue()
                return describing.handle(head, stream)
            default:
                return handler(bodyBytesMax: 0) { $1.respond(status: 403) }.handle(head, stream)
            }
        }

        func receive(_ bytes: ByteBuffer) { received.withLock { $0 += bytes.readableBytes } }
        func receiveEnd() {}
        func cancelled() {}
    }

    /// For two connections with a few requests.
    private let pool = ClaimPool(limitBytes: 3 * ConnectionPass.connectionBytes - 1)

    private var guarded: HTTPLimits {
        var limits = HTTPLimits()
        limits.isGuarded = true
        limits.expendableConnections = pool
        return limits
    }

    private func until(_ condition: () -> Bool) async throws {
        while !condition() { try await Task.sleep(for: .milliseconds(2)) }
    }

    private func connect(_ server: HTTPServer, _ group: any EventLoopGroup, asking target: String)
        async throws -> HTTPClientConnection
    {
        let client = try await HTTPClientConnection.connect(
            host: "127.0.0.1", port: server.port, group: group)
        _ = try await client.request(HTTPClientRequest(target: target))
        return client
    }

    @Test func `A body gets the full window only once it is consumed`() async throws {
        let door = Door()
        try await withServer(limits: guarded, door) { server, group in
            let client = try await connect(server, group, asking: "/")
            client.open(
                .init(method: "PUT", target: "/held"), endsRequest: false, receiver: Answer()
            )
            .send(ByteBuffer(repeating: 1, count: 900_000))
            try await until { door.received.withLock { $0 } >= 65_535 }
            _ = try await client.request(HTTPClientRequest(target: "/"))
            #expect(door.received.withLock { $0 } == 65_535)
            await door.held.wait().consumed(65_535)
            try await until { door.received.withLock { $0 } == 900_000 }
            let long = try await client.request(
                .init(method: "PUT", target: "/wanted"), body: Bytes(repeating: 1, count: 5_000_000)
            )
            #expect(text(long.body).hasSuffix(" 5000000"))
            client.close()
        }
    }

    @Test func `Strangers and refused uploads lose their connections and users do not`()
        async throws
    {
        try await withServer(limits: guarded, Door()) { server, group in
            let user = try await connect(server, group, asking: "/?token")
            let refused = try await connect(server, group, asking: "/?token")
            #expect(pool.usedBytes == 0)
            _ = refused.open(
                .init(method: "PUT", target: "/"), endsRequest: false, receiver: Answer())
            try await until { pool.usedBytes > 0 }
            let head = "PUT /?token HTTP/1.1\r\nhost: x\r\ntransfer-encoding: chunked\r\n\r\n"
            let stalled = Task { try await exchangeRaw(Bytes(head.utf8), port: server.port) }
            // The refused stream counts until its client ends it.
            let both = 2 * ConnectionPass.connectionBytes + ConnectionPass.requestBytes
            try await until { pool.usedBytes == both }
            let closed = Locked(0)
            refused.onClose { closed.withLock { $0 += 1 } }
            let isCut = Locked(false)
            Task {
                _ = try? await stalled.value
                isCut.withLock { $0 = true }
            }
            var strangers: [HTTPClientConnection] = []
            while strangers.count < 5 || !isCut.withLock({ $0 }) {
                strangers.append(try await connect(server, group, asking: "/"))
                strangers.last?.onClose { closed.withLock { $0 += 1 } }
            }
            try await until { closed.withLock { $0 } >= strangers.count - 1 }
            #expect(try await user.request(.init(target: "/")).status == 403)
            for client in strangers + [user] { client.close() }
            try await until { pool.usedBytes == 0 }
        }
    }

    @Test func `The account that holds most loses a connection`() async throws {
        let users = ClaimPool(limitBytes: 1 << 20)
        let charging = handler(bodyBytesMax: 0) { request, writer in
            let tariff = ConnectionTariff(pool: users, account: request.head.path) { 100_000 + $0 }
            writer.pass?.vouch { tariff }
            writer.pass?.charge(Int(request.head.query) ?? 0)
            writer.respond(status: 200)
        }
        try await withServer(limits: guarded, charging) { server, group in
            let modest = try await connect(server, group, asking: "/modest")
            let greedy = try await connect(server, group, asking: "/greedy?500000")
            #expect(users.usedBytes >= 700_000)
            let answer = try? await greedy.request(HTTPClientRequest(target: "/greedy?400000"))
            #expect(answer?.status == nil)
            #expect(try await modest.request(.init(target: "/modest")).status == 200)
            modest.close()
            try await until { users.usedBytes == 0 }
        }
    }

    @Test func `Only a wanted body gets 100 Continue`() async throws {
        let rest = " HTTP/1.1\r\nhost: x\r\nexpect: 100-continue\r\ncontent-length: 3\r\n\r\n"
        let answer = try await withServer(limits: guarded, Door()) { server, _ in
            let requests = "PUT /wanted\(rest)abcPUT /\(rest)"
            return text(try await exchangeRaw(Bytes(requests.utf8), port: server.port))
        }
        #expect(answer.split(separator: "HTTP/1.1 ").map { $0.prefix(3) } == ["100", "200", "403"])
        #expect(answer.contains("connection: close"))
    }

    @Test func `A refused body of a valid size leaves the connection usable`() async throws {
        let requests =
            "PUT / HTTP/1.1\r\nhost: x\r\ncontent-length: 3000000\r\n\r\n"
            + String(repeating: "x", count: 3_000_000)
            + "GET /wanted HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n"
        let answer = try await withServer(limits: guarded, Door()) { server, _ in
            text(try await exchangeRaw(Bytes(requests.utf8), port: server.port))
        }
        #expect(answer.split(separator: "HTTP/1.1 ").map { $0.prefix(3) } == ["403", "200"])
    }

    @Test func `A head cannot grow in the place of a body`() async throws {
        let field = "a: " + String(repeating: "x", count: 44_000) + "\r\n"
        let head = "PUT / HTTP/1.1\r\n" + String(repeating: field, count: 3) + "b"
        let answer = try await withServer(limits: guarded, Door()) { server, _ in
            text(try await exchangeRaw(Bytes(head.utf8), port: server.port))
        }
        #expect(answer.hasPrefix("HTTP/1.1 400"))
    }

    private final class Deaf: GRPCMessageReceiver {
        func receive(_ message: Bytes) {}
        func receiveEnd() {}
        func cancelled() {}
    }

    @Test(arguments: ["/test.S/Echo", "/test.S/Stream"])
    func `Stalled calls make room for one that ends`(path: String) async throws {
        let (budget, uploads) = (MemoryBudget(limitBytes: 4 << 20), ClaimPool(limitBytes: 2 << 20))
        var limits = HTTPLimits()
        (limits.budget, limits.uploads) = (budget, uploads)
        var router = GRPCRouter()
        router.unary("/test.S/Echo") { message, _, reply in reply(message) }
        router.stream("/test.S/Stream") { _, _ in Deaf() }
        var message = ByteBuffer()
        message.writeGRPCMessage(Bytes(repeating: 1, count: 500_000))
        let part = try #require(message.getSlice(at: 0, length: 200_000))
        let echo = HTTPClientRequest(
            method: "POST", target: "/test.S/Echo", headers: ["content-type": "application/grpc"])
        var stalled = echo
        stalled.target = path
        try await withServer(limits: limits, router) { server, group in
            let client = try await connect(server, group, asking: "/")
            let answers = (0..<40).map { _ in Answer() }
            for answer in answers {
                client.open(stalled, endsRequest: false, receiver: answer).send(part)
                let served = try await client.request(echo, body: Bytes(buffer: message))
                #expect(served.body.count == message.readableBytes)
            }
            #expect(await answers[0].trailers.wait().first("grpc-status") == "8")
            client.close()
            try await until { budget.usedBytes == 0 && uploads.usedBytes == 0 }
        }
    }
}
