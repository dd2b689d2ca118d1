import ArgumentParser
import Basics
import Glibc
import HTTP
import Host
import NIOCore
import NIOPosix

/// Load on any store that speaks etcd's API, and what it measured as one line of JSON.
///
/// All of it runs on one event loop, so that it takes one core at most and the server what is left.
struct StoreBench: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "store-bench", abstract: "Measure an etcd or Martlet server.")

    @Option(help: "The server, HOST:PORT.") var endpoint: String
    @Option(help: "\(Workload.Kind.allCases.map(\.rawValue).joined(separator: ", ")).")
    var workload = Workload.Kind.put
    @Option(help: "Connections.") var connections = 50
    @Option(help: "Concurrent requests per connection, or watchers for the watch workload.")
    var streams = 20
    @Option(help: "Duration in milliseconds; in-flight requests are then awaited.")
    var milliseconds: UInt64 = 3_000
    @Option(help: "Maximum number of requests; 0 for no limit.") var requests = 0
    @Option(help: "Value size in bytes.") var valueBytes = 256
    @Option(help: "Number of keys.") var keys = 10_000
    @Option(help: "Reads per eight requests (mixed).") var reads = 4
    @Option(help: "Keys per page (list); 0 for all.") var page: Int64 = 0
    @Option(help: "Random seed.") var seed: UInt64 = 1
    @Option(help: "Concurrent puts (watch).") var writers = 1
    @Option(help: "Token from Authenticate.") var token = ""
    @Option(help: "Folder with ca.crt, client.crt and client.key, for mutual TLS.")
    var certificates: String?
    @Option(help: "File of recorded objects to use as values (kubernetes).") var objects: String?
    @Flag(help: "Use incompressible values that change throughout (kubernetes).")
    var encrypted: Bool = false
    @Option(help: "Writes from one compaction to the next; 0 for none (kubernetes).")
    var compactionWrites: Int = 0
    @Flag(help: "Print \"ready\" and wait for a line of input before the first write (kubernetes).")
    var pause: Bool = false

    func validate() throws {
        guard workload == .kubernetes else { return }
        guard connections == 1, keys > 0, (1...keys).contains(streams),
            (ObjectSet.valueBytesMin...1 << 20).contains(valueBytes)
        else {
            throw ValidationError(
                "the kubernetes workload needs --connections 1, from 1 to --keys streams, and"
                    + " values from \(ObjectSet.valueBytesMin) bytes to 1 MiB")
        }
        guard objects == nil || !encrypted else {
            throw ValidationError("--objects and --encrypted exclude each other")
        }
        guard compactionWrites >= 0 else {
            throw ValidationError("--compaction-writes must not be negative")
        }
    }

    static func start() async { await main() }

    func run() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let connections = try await connect(group)
        let report: String
        if workload == .watch {
            report = try await WatchLoad(connections, watchersEach: streams).run(
                events: max(1, requests), writers: max(1, writers), valueBytes: valueBytes)
        } else if workload == .kubernetes {
            let objects = ObjectSet(count: keys, valueBytes: valueBytes, values: try values())
            report = await KubernetesLoad(
                connections[0], objects: objects, writers: streams, milliseconds: milliseconds,
                writesMax: requests, compactionWrites: compactionWrites, seed: seed
            ).run(beforeWriting: waitIfAsked)
        } else {
            let workload = Workload(
                workload, valueBytes: valueBytes, keys: keys, readEighths: reads, page: page)
            let load = ClosedLoad(
                workload, seed: seed, requestsMax: requests, token: token)
            report = await load.run(
                on: connections, streams: streams, milliseconds: milliseconds)
        }
        print(report)
        for connection in connections { connection.close() }
        try await group.shutdownGracefully()
    }

    private func values() throws -> any ObjectValues {
        if let objects { return try RecordedValues(file: Files.read(objects)) }
        if encrypted { return EncryptedValues(valueBytes: valueBytes) }
        return TextValues(valueBytes: valueBytes)
    }

    /// Lets the caller read the servers' counters between the preparation and the load.
    private func waitIfAsked() {
        guard pause else { return }
        print("ready")
        fflush(nil)
        _ = readLine()
    }

    private func connect(_ group: MultiThreadedEventLoopGroup) async throws
        -> [HTTPClientConnection]
    {
        let parts = endpoint.split(separator: ":")
        guard parts.count == 2, let port = Int(parts[1]) else {
            throw ValidationError("--endpoint is HOST:PORT, not \(endpoint)")
        }
        let tls: TLSClientOptions? = try certificates.map(Self.tls)
        var all: [HTTPClientConnection] = []
        for _ in 0..<connections {
            all.append(
                try await HTTPClientConnection.connect(
                    host: String(parts[0]), port: port, tls: tls, group: group))
        }
        return all
    }

    private static func tls(in folder: String) throws -> TLSClientOptions {
        func text(_ name: String) throws -> String {
            String(decoding: try Files.read("\(folder)/\(name)"), as: UTF8.self)
        }
        return try TLSClientOptions(
            authorityPEM: text("ca.crt"),
            certificate: TLSCertificate(chainPEM: text("client.crt"), keyPEM: text("client.key")))
    }
}

extension Workload.Kind: ExpressibleByArgument {}
