import Basics
import EtcdAPI
import Foundation
import HTTP
import MartletSimulation
import NIOPosix
import TestSupport
import Testing

/// The ways to open a store. One suite of tests runs on all of them.
enum Way: CaseIterable {
    case embedded, memory, martletServer, etcdServer, simulated

    static let etcdFolder = ProcessInfo.processInfo.environment["MARTLET_TEST_ETCD_FOLDER"]
    static let all = allCases.filter { $0 != .etcdServer || etcdFolder != nil }

    func with(_ body: @escaping @Sendable (any KeyValueStore) async throws -> Void) async throws {
        switch self {
        case .embedded:
            let folder = TemporaryDirectory()
            defer { withExtendedLifetime(folder) {} }
            let store = try await EmbeddedStore.open(folder.path + "/data")
            try await body(store)
            try await store.close()
        case .simulated:
            let isDone = Locked(false)
            try await StoreSimulation(seeds: 1...1, faults: [], faultTime: .seconds(600)).run {
                world in
                world.workload("test") { store in
                    try store.require(store.restarts == 0, "the test has thrown nothing")
                    try await body(store)
                    isDone.withLock { $0 = true }
                }
            }
            #expect(isDone.withLock { $0 })
        case .memory: try await body(MemoryStore())
        case .martletServer, .etcdServer:
            try await withClient { client, _ in try await body(client) }
        }
    }

    /// Starts a server, and passes on its endpoint too.
    func withClient(_ body: (StoreClient, String) async throws -> Void) async throws {
        guard self == .etcdServer else {
            let store = try KeyspaceStore()
            defer { store.close() }
            let server = try await Self.serve(store)
            try await Self.connect(to: server.port, body)
            return await server.stop()
        }
        let folder = TemporaryDirectory()
        defer { withExtendedLifetime(folder) {} }
        let ports = try (0..<2).map { _ in try #require(ReservedPort()) }.map(\.number)
        let (client, peer) = ("http://127.0.0.1:\(ports[0])", "http://127.0.0.1:\(ports[1])")
        let etcd = try Self.start(
            "etcd",
            [
                "--data-dir", folder.path + "/etcd", "--listen-client-urls", client,
                "--advertise-client-urls", client, "--listen-peer-urls", peer,
                "--initial-advertise-peer-urls", peer, "--initial-cluster", "default=\(peer)",
                "--election-timeout=500", "--log-level=fatal",
            ])
        defer { etcd.terminate() }
        try await Self.connect(to: ports[0], body)
    }

    static func serve(
        _ store: KeyspaceStore, port: Int = 0, on group: MultiThreadedEventLoopGroup = .singleton
    ) async throws -> HTTPServer {
        try await HTTPServer.start(
            host: "127.0.0.1", port: port, group: group,
            handler: EtcdAPI.handler(store: store))
    }

    /// Starts one of etcd's programs.
    static func start(_ name: String, _ arguments: [String]) throws -> Process {
        let process = Process()
        process.executableURL = URL(filePath: "\(try #require(etcdFolder))/\(name)")
        process.arguments = arguments
        process.standardOutput = Pipe()
        try process.run()
        return process
    }

    private static func connect(
        to port: Int, _ body: (StoreClient, String) async throws -> Void
    ) async throws {
        let endpoint = "http://127.0.0.1:\(port)"
        while true {
            let client = try? await StoreClient.connect([endpoint], security: .plaintext)
            if let client, try await client.health().isHealthy {
                return try await body(client, endpoint)
            }
            try await Task.sleep(for: .milliseconds(20))
        }
    }
}

func errorCode<Value>(_ body: () async throws -> Value) async -> EmbeddedStoreError.Code? {
    do { _ = try await body() } catch { return (error as? EmbeddedStoreError)?.code }
    return nil
}

/// Returns once so many keys have this prefix.
func wait(for count: Int, under prefix: String, in store: some KeyValueStore) async throws {
    for try await _ in store.listAndWatch(.prefix(prefix))
    where try await store.count(.prefix(prefix)) == count {
        return
    }
}
