import EtcdAPI
import HTTP
package import Logging
import NIOCore
import NIOPosix

extension ServerOptions {
    /// Runs `work` while the client and metrics ports pass liveness probes and answer all other
    /// requests with `activity`. The ports are free again afterwards.
    package func answeringProbes(
        during activity: String, log: Logger, _ work: () async throws -> Void
    ) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        defer { group.shutdownGracefully { _ in } }
        var servers: [HTTPServer] = []
        for port in metricsPorts + (isWitness ? [] : clientPorts ?? []) where port.port != 0 {
            // The start that follows reports a port in use, unless `work` finds the deeper cause.
            let server: HTTPServer? = try? await HTTPServer.start(
                host: port.host, port: port.port, tls: port.tls, group: group,
                limits: HTTPLimits(), handler: OpeningPort { activity }, log: log)
            if let server { servers.append(server) }
        }
        var failure: (any Error)?
        do { try await work() } catch { failure = error }
        for server in servers { await server.stop() }
        if let failure { throw failure }
    }
}
