import Basics
import HTTP
import Logging
import NIOCore
import NIOPosix
import Supervisor

/// Serves components' `/metrics` on loopback.
enum MetricsPort {
    /// Runs until the task is cancelled. It waits for a busy port, which a predecessor may hold.
    /// `pages` are further paths, each with its text.
    static func serve(
        _ components: [(any MetricSource)?], on port: Int?, pages: [String: String] = [:]
    ) async {
        guard let port, port > 0, components.contains(where: { $0 != nil }) else { return }
        let sources: [any MetricSource] = components.compactMap { $0 } + [ProcessMetrics()]
        let handler = AsyncHTTPHandler(bodyBytesMax: 0) { request, writer in
            if let page = pages[request.head.path] {
                return writer.respond(
                    status: 200, headers: ["content-type": "text/plain"], body: Bytes(page.utf8))
            }
            guard request.head.path == "/metrics" else { return writer.respond(status: 404) }
            writer.respond(
                status: 200, headers: ["content-type": "text/plain; version=0.0.4"],
                body: Bytes(MetricsText(of: sources).text.utf8))
        }
        var server: HTTPServer?
        var hasWarned: Bool = false
        while server == nil, !Task.isCancelled {
            do {
                server = try await HTTPServer.start(
                    host: "127.0.0.1", port: port, group: MultiThreadedEventLoopGroup.singleton,
                    handler: handler)
            } catch {
                if !hasWarned { Logger.process.warning("metrics are not served yet: \(error)") }
                hasWarned = true
                try? await Task.sleep(for: .seconds(1))
            }
        }
        while !Task.isCancelled { try? await Task.sleep(for: .seconds(86_400)) }
        await server?.stop()
    }
}
