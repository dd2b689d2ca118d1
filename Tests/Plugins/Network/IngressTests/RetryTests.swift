import Basics
import Documents
import HTTP
import Ingress
import IngressRoutes
import Kinds
import NIOCore
import NIOPosix
import Objects
import Testing

/// The `retry` of an HTTPRoute's rule, between real sockets.
@Suite(.timeLimit(.minutes(2)))
struct RetryTests {
    /// The backend answers with these statuses in turn, and then with 200. For 0 it drops the
    /// request, and for 1 it stays silent. Returns the client's status and the bodies' sizes.
    private func ask(_ answers: [Int], _ appProtocol: String, fields: JSON, size: Int = 10)
        async throws -> (status: Int, sizes: [Int])
    {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let sizes = Locked<[Int]>([])
        let handler = AsyncHTTPHandler(bodyBytesMax: 8 << 20) { request, writer in
            let number = sizes.withLock {
                $0.append(request.body.count)
                return $0.count
            }
            switch answers.dropFirst(number - 1).first ?? 200 {
            case 0: writer.abort()
            case 1: await withCheckedContinuation { gone in writer.onCancel { gone.resume() } }
            case let status: writer.respond(status: status, headers: [:], body: [1])
            }
        }
        let server = try await HTTPServer.start(
            host: "127.0.0.1", port: 0, group: loop, handler: handler)
        let proxy = Proxy(group: loop, log: .silent)
        let listener = try await proxy.listen(host: "127.0.0.1", port: 0, isTLS: false)
        let port = try #require(listener.localAddress?.port)
        var parent = gateway("g")
        parent.spec.updateEach("listeners") { $0["port"] = .integer(Int64(port)) }
        var retrying = route("r", on: "g", backends: [["name": "s", "port": 80]])
        retrying.spec.updateEach("rules") { $0 = MergePatch.apply(fields, to: $0) }
        var host = ListenerHost()
        host.ingressPorts[port] = false
        let backend = [service("s", appProtocol: appProtocol), slice(of: "s", port: server.port)]
        await proxy.update(GatewayPlan([parent, retrying] + backend, host: host).router)
        try await listener.setOption(.autoRead, value: true).get()
        let client = try await HTTPClientConnection.connect(
            host: "127.0.0.1", port: port, group: loop)
        let response = try await client.request(
            HTTPClientRequest(method: "POST", target: "/"), body: Bytes(repeating: 0, count: size))
        client.close()
        try await listener.close().get()
        await proxy.drain()
        await server.stop()
        return (response.status, sizes.withLock { $0 })
    }

    @Test(
        arguments: ["http", "kubernetes.io/h2c"],
        [([503, 503], 200, 3), ([503, 503, 503], 503, 3), ([500], 500, 1), ([0, 503], 200, 3)])
    func `A request is sent again for the rule's codes and for a lost connection`(
        appProtocol: String, sample: (answers: [Int], status: Int, deliveries: Int)
    ) async throws {
        let fields: JSON = ["retry": ["codes": [503], "attempts": 2, "backoff": "1ms"]]
        let (status, sizes) = try await ask(sample.answers, appProtocol, fields: fields)
        #expect(status == sample.status)
        #expect(sizes == Array(repeating: 10, count: sample.deliveries))
    }

    @Test func `A backend's timeout leads to another attempt`() async throws {
        let fields: JSON = ["retry": ["attempts": 30], "timeouts": ["backendRequest": "1s"]]
        let (status, sizes) = try await ask([1], "http", fields: fields)
        #expect(status == 200 && sizes.count > 1)
    }

    @Test func `A body that was not kept is not sent again`() async throws {
        let fields: JSON = ["retry": ["codes": [503]]]
        let (status, sizes) = try await ask([503], "http", fields: fields, size: 900_000)
        #expect(status == 503 && sizes == [900_000])
    }

    @Test(
        arguments: [["codes": [200]], ["attempts": 33], ["attempts": -1], ["backoff": "x"]]
            as [JSON])
    func `An invalid retry is refused`(retry: JSON) {
        var invalid = route("r", on: "g")
        invalid.spec.updateEach("rules") { $0["retry"] = retry }
        #expect(GatewayPlan([gateway("g"), invalid]).reasons(invalid).first == "UnsupportedValue")
    }
}
