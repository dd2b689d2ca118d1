import ArgumentParser
import Basics
import Documents
import Glibc
import HTTP
import Host
import NIOCore
import NIOPosix
import PKI

struct NodeLoad: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "node-load",
        abstract: "Simulate the hosts of a local server, for tools/bench scale.",
        discussion: "Prints a line of JSON whenever its counts change, and runs until killed.")

    @Option(help: "The cluster's pki folder.") var pki: String
    @Option(help: "The API port on 127.0.0.1.") var port: UInt16
    @Option(help: "Number of nodes.") var nodes: UInt16
    @Flag(help: "Also send each pod's Pending status, token request, reads and Events.")
    var podTraffic: Bool = false
    @Flag(help: "Also simulate each host's network process.")
    var network: Bool = false

    private static let concurrentJoins: Int = 16

    static func start() async { await main() }

    func run() async throws {
        let authority = try CertificateAuthority(
            pair: CertificatePair(certificatePEM: read("api-ca.crt"), keyPEM: read("api-ca.key")))
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let executor = LoopExecutor(loop)
        let tally = Tally()
        func connect(_ node: Int, isAgent: Bool) throws -> GateConnection {
            GateConnection(
                port: Int(port), tls: try identity(node, isAgent: isAgent, authority),
                isAgent: isAgent, loop: loop, tally: tally)
        }
        try await withThrowingDiscardingTaskGroup { tasks in
            var started: Int = 0
            var printed: JSON = .null
            while true {
                let joined = Int(tally.json["nodes"]?.intValue ?? 0)
                while started < min(Int(nodes), joined + Self.concurrentJoins) {
                    let node = SimulatedNode(
                        number: started, gate: try connect(started, isAgent: true),
                        network: network ? .init(try connect(started, isAgent: false)) : nil,
                        hasPodTraffic: podTraffic)
                    tasks.addTask(executorPreference: executor) { await node.run() }
                    started += 1
                }
                let counts: JSON = tally.json
                if counts != printed {
                    print(counts)
                    fflush(nil)
                    printed = counts
                }
                try await Task.sleep(for: .milliseconds(20))
            }
        }
    }

    private func read(_ name: String) throws -> String {
        String(decoding: try Files.read("\(pki)/\(name)"), as: UTF8.self)
    }

    private func identity(
        _ node: Int, isAgent: Bool, _ issuer: CertificateAuthority
    ) throws -> TLSClientOptions {
        let request = CertificateRequest(
            commonName: "system:\(isAgent ? "node" : "network"):node-\(node)",
            organizations: [isAgent ? "system:nodes" : "system:network"], isClient: true)
        let pair: CertificatePair = try issuer.issue(request, now: .now())
        var tls = TLSClientOptions(
            authorityPEM: issuer.pair.certificatePEM,
            certificate: TLSCertificate(chainPEM: pair.certificatePEM, keyPEM: pair.keyPEM))
        tls.isFromNode = true
        return tls
    }
}

/// Runs the nodes on the thread of their connections, which saves two wakeups per request.
private final class LoopExecutor: TaskExecutor {
    private let loop: any EventLoop

    init(_ loop: any EventLoop) { self.loop = loop }

    func enqueue(_ job: consuming ExecutorJob) {
        let unowned = UnownedJob(job)
        loop.execute { unsafe unowned.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
