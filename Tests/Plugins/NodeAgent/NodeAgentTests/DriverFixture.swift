import AgentCore
import Basics
import Documents
import DriverClient
import HTTP
import Host
import NIOPosix
import PodRuntime
import Testing

/// A node's folder and threads, and a driver that serves a socket in it.
final class DriverFixture: Sendable {
    let directory: String = "/tmp/martlet-drivers-\(UInt64.random(in: .min ... .max))"
    let store = FakeStore()
    let host: DriverHost
    /// The last part of each method that was called, with its request.
    let calls = Watched<[(method: String, request: Bytes)]>([])
    /// By the last part of the method. Any other call gets an empty message.
    let answers = Locked<[String: Result<Bytes, GRPCStatus>]>([:])
    private let server = Locked<HTTPServer?>(nil)

    init() throws {
        let pool = NIOThreadPool(numberOfThreads: 1)
        pool.start()
        let runtime = RuntimeHost(
            isolation: .containers, podRange: try #require(IPNetwork("10.64.1.0/24")),
            address: "192.0.2.2", group: MultiThreadedEventLoopGroup.singleton,
            directory: directory, hiddenPaths: [], pool: pool)
        host = DriverHost(
            nodeName: "node-1", kubeletRoot: directory + "/kubelet", bootID: "boot",
            access: ObjectAccess(store: store), runtime: runtime
        ) { _, _, _ in }
    }

    deinit {
        host.runtime.pool.shutdownGracefully { _ in }
        Files.remove(directory)
    }

    var socket: String { host.root + "/plugins_registry/driver.sock" }

    func driver(_ kind: String, versions: [String] = []) -> DriverClient.Driver {
        var driver = DriverClient.Driver(kind, name: "disk.example", endpoint: socket, host: host)
        driver.versions = versions
        return driver
    }

    func answer(_ method: String, with message: any WireMessage) {
        let bytes: Bytes = message.protobufBytes
        answers.withLock { $0[method] = .success(bytes) }
    }

    func fail(_ method: String, _ code: GRPCStatus.Code) {
        answers.withLock { $0[method] = .failure(GRPCStatus(code, "no")) }
    }

    func request<Request: WireMessage>(of method: String) throws -> Request {
        try Request(protobuf: try #require(calls.value.last { $0.method == method }).request)
    }

    func serve(_ methods: [String]) async throws {
        var router = GRPCRouter()
        for path in methods {
            let method = String(path.split(separator: "/").last ?? "")
            router.unary(path) { [calls, answers] bytes, _, reply in
                calls.update { $0.append((method, bytes)) }
                reply(answers.withLock { $0[method] } ?? .success([]))
            }
        }
        try Files.makeDirectories(Files.folder(of: socket))
        var limits = HTTPLimits()
        limits.drainSeconds = 0
        let started = try await HTTPServer.start(
            host: "", port: 0, unixPath: socket, group: host.runtime.group, limits: limits,
            handler: router)
        server.withLock { $0 = started }
    }

    func stop() async { await server.withLock { exchange(&$0, with: nil) }?.stop() }
}
