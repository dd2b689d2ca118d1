import Basics
import Documents
import HTTP
import Ingress
import IngressRoutes
import NIOCore
import NIOPosix
import Objects
import Reconciling
import Testing

/// The proxy between real sockets, with its clock in the test's hands.
@Suite(.timeLimit(.minutes(2)))
struct ProxyTests {
    private struct Setup {
        let proxy: Proxy
        let port: Int
        let client: HTTPClientConnection
        /// The Ingress, the Service, and a slice for each endpoint.
        let objects: [Object]
    }

    private let loop = MultiThreadedEventLoopGroup.singleton.next()

    private func withProxy(
        _ appProtocol: String, endpoints: Int = 1,
        backend respond: @escaping AsyncHTTPHandler.Respond,
        _ body: (Setup) async throws -> Void
    ) async throws {
        var objects = [
            ingress("i", ["defaultBackend": backend("s")]), service("s", appProtocol: appProtocol),
        ]
        var servers: [HTTPServer] = []
        for _ in 0..<endpoints {
            let server = try await HTTPServer.start(
                host: "127.0.0.1", port: 0, group: loop,
                handler: AsyncHTTPHandler(bodyBytesMax: 8 << 20, respond: respond))
            servers.append(server)
            objects.append(slice(of: "s", port: server.port))
        }
        let proxy = Proxy(group: loop, log: .silent)
        await proxy.update(makePlan(objects).router)
        let listener = try await proxy.listen(host: "127.0.0.1", port: 0, isTLS: false)
        try await listener.setOption(.autoRead, value: true).get()
        let port = try #require(listener.localAddress?.port)
        let client = try await HTTPClientConnection.connect(
            host: "127.0.0.1", port: port, group: loop)
        try await body(Setup(proxy: proxy, port: port, client: client, objects: objects))
        client.close()
        try await listener.close().get()
        await proxy.drain()
        for server in servers { await server.stop() }
    }

    @Test(arguments: ["http", "kubernetes.io/h2c"])
    func `Bodies around every buffer size arrive whole`(appProtocol: String) async throws {
        try await withProxy(appProtocol) { request, writer in
            let headers: HTTPHeaders = [
                "x-http2": "\(request.head.isHTTP2)",
                "x-cookie": request.head.headers["cookie"] ?? "",
            ]
            writer.start(status: 200, headers: headers)
            try? await writer.write(request.body)
            writer.finish()
        } _: { setup in
            let request = HTTPClientRequest(
                method: "POST", target: "/",
                headers: HTTPHeaders([("cookie", "a"), ("cookie", "b")]))
            for size in [0, 1, 4096, 4097, 65_536, 65_537, 1_500_000] {
                let body = (0..<size).map { UInt8($0 % 251) }
                let response = try await setup.client.request(request, body: body)
                let isEqual = response.body == body
                #expect(isEqual, "\(size) bytes")
                #expect(response.headers["x-http2"] == "\(appProtocol != "http")")
                #expect(response.headers["x-cookie"] == "a; b")
            }
        }
    }

    @Test func `Clients that ask at the same moment each get their own response`() async throws {
        typealias Client = NIOAsyncChannel<ByteBuffer, ByteBuffer>
        var random = SeededRandom(seed: 3)
        try await withProxy("http") { request, writer in
            writer.start(status: 200, headers: ["content-length": "\(request.body.count)"])
            try? await writer.write(request.body)
            writer.finish()
        } _: { setup in
            // The second round finds connections to the backend, so requests are batched too.
            for round in 0..<2 {
                var clients: [(client: Client, body: String)] = []
                for index in 0..<SendBatch.messagesMax + 10 {
                    let client: Client = try await ClientBootstrap(group: loop)
                        .connect(host: "127.0.0.1", port: setup.port) { channel in
                            channel.eventLoop.makeCompletedFuture {
                                try Client(wrappingChannelSynchronously: channel)
                            }
                        }
                    let text = String(repeating: "\(round).\(index) ", count: random.below(1000))
                    clients.append((client, "<\(text)>"))
                }
                try await loop.submit { [clients] in
                    for (client, body) in clients {
                        let length: String = "Content-Length: \(body.utf8.count)"
                        let head: String = "PUT / HTTP/1.1\r\nHost: a\r\n\(length)\r\n\r\n"
                        client.channel.writeAndFlush(ByteBuffer(string: head + body), promise: nil)
                    }
                }.get()
                for (client, body) in clients {
                    let response: String = try await client.executeThenClose { inbound, _ in
                        var text: String = ""
                        for try await piece in inbound {
                            text += String(buffer: piece)
                            if text.hasSuffix(">") { break }
                        }
                        return text
                    }
                    #expect(response.hasPrefix("HTTP/1.1 200 OK\r\n"))
                    #expect(response.drop { $0 != "<" } == body)
                }
            }
        }
    }

    @Test(
        arguments: ["http", "h2c"],
        [("GET", 0, 3), ("PUT", 65_536, 3), ("PUT", 900_000, 1), ("POST", 1, 1)])
    func `Only requests that are safe to repeat reach a second endpoint`(
        appProtocol: String, sample: (method: String, size: Int, deliveries: Int)
    ) async throws {
        let sizes = Locked<[Int]>([])
        try await withProxy(appProtocol, endpoints: 5) { request, writer in
            sizes.withLock { $0.append(request.body.count) }
            writer.abort()
        } _: { setup in
            let response = try await setup.client.request(
                HTTPClientRequest(method: sample.method, target: "/"),
                body: Bytes(repeating: 0, count: sample.size))
            #expect(response.status == 502)
            let expected = Array(repeating: sample.size, count: sample.deliveries)
            #expect(sizes.withLock { $0 } == expected)
        }
    }

    @Test func `A worker that was idle times a request as a busy one does`() async throws {
        var random = SeededRandom(seed: 1)
        let (arrivals, arrival) = AsyncStream<Void>.makeStream()
        try await withProxy("http") { _, writer in
            arrival.yield()
            await withCheckedContinuation { gone in writer.onCancel { gone.resume() } }
        } _: { setup in
            var iterator = arrivals.makeAsyncIterator()
            for idleSeconds in [0, 200 + random.below(200), random.below(200)] {
                for _ in 0..<idleSeconds { await setup.proxy.tick() }
                let client = try await HTTPClientConnection.connect(
                    host: "127.0.0.1", port: setup.port, group: loop)
                async let response = client.request(HTTPClientRequest(target: "/"))
                await iterator.next()
                for _ in 0...60 { await setup.proxy.tick() }
                let status = try await response.status
                #expect(status == 504)
                client.close()
            }
        }
    }

    @Test func `A silent backend gives 504, and its request is cancelled`() async throws {
        let (events, event) = AsyncStream<String>.makeStream()
        try await withProxy("http") { _, writer in
            event.yield("arrived")
            await withCheckedContinuation { gone in writer.onCancel { gone.resume() } }
            event.yield("cancelled")
        } _: { setup in
            async let response = setup.client.request(HTTPClientRequest(target: "/"))
            var iterator = events.makeAsyncIterator()
            #expect(await iterator.next() == "arrived")
            for _ in 0...60 { await setup.proxy.tick() }
            let status = try await response.status
            #expect(status == 504)
            #expect(await iterator.next() == "cancelled")
        }
    }

    @Test(arguments: ["http", "h2c"])
    func `A stream ends when its endpoint is removed, not when it terminates`(appProtocol: String)
        async throws
    {
        let writers = Locked<[HTTPResponseWriter]>([])
        try await withProxy(appProtocol) { _, writer in
            writers.withLock { $0.append(writer) }
            writer.start(status: 200, headers: [:])
            try? await writer.write([1])
            await withCheckedContinuation { gone in writer.onCancel { gone.resume() } }
        } _: { setup in
            let response = try await setup.client.streaming(HTTPClientRequest(target: "/"))
            #expect(try await response.next() == [1])
            var view = ClusterView(kinds: NamespaceObjects.kinds)
            _ = view.reset(to: setup.objects, revision: 1)
            var unready = setup.objects[2]
            unready.json["endpoints"] = [
                ["addresses": ["127.0.0.1"], "conditions": ["ready": false]]
            ]
            var moved = unready
            moved.metadata["name"] = "another"
            for (slices, seconds) in [([unready], 30), ([moved], 30), ([], 19)] {
                let objects = Array(setup.objects.prefix(2)) + slices
                let changes = view.reset(to: objects, revision: 1)
                await setup.proxy.update(makePlan(objects).router)
                await setup.proxy.retire(RemovedEndpoints(view, changes))
                for _ in 0..<seconds { await setup.proxy.tick() }
                try await writers.withLock { $0[0] }.write([2])
                #expect(try await response.next() == [2])
            }
            await setup.proxy.tick()
            await #expect(throws: (any Error).self) { try await response.next() }
        }
    }

    @Test func `A response has a date and a server, the backend's if it sends them`() async throws {
        #expect(httpDate(seconds: 784_111_777) == "Sun, 06 Nov 1994 08:49:37 GMT")
        try await withProxy("http") { request, writer in
            let own: HTTPHeaders = ["date": "then", "server": "own"]
            writer.respond(status: 200, headers: request.head.path == "/own" ? own : [:])
        } _: { setup in
            let plain = try await setup.client.request(HTTPClientRequest(target: "/")).headers
            #expect(plain["server"] == "martlet" && plain["date"]?.hasSuffix(" GMT") == true)
            let own = try await setup.client.request(HTTPClientRequest(target: "/own")).headers
            #expect(own.all("server") == ["own"] && own.all("date") == ["then"])
        }
    }

    @Test(arguments: ["", "GET / HTTP/1.1\r\nHo", "PUT / HTTP/1.0\r\nContent-Length: 9\r\n\r\n"])
    func `A client that stops sending is disconnected`(start: String) async throws {
        try await withProxy("http") { _, _ in
            Issue.record("an incomplete request reached the backend")
        } _: { setup in
            let channel = try await ClientBootstrap(group: loop)
                .connect(host: "127.0.0.1", port: setup.port).get()
            try await channel.writeAndFlush(ByteBuffer(string: start)).get()
            var seconds = 0
            while channel.isActive {
                try Task.checkCancellation()
                await setup.proxy.tick()
                seconds += 1
            }
            #expect(seconds > 30)
        }
    }
}
