import Basics
import Documents
import HTTP
import Kinds
public import Logging
public import NIOCore

/// What kube-proxy's health port tells a load balancer about this host.
public final class ProxyHealth: Sendable {
    private struct State {
        /// When each family's rules were last written or found intact.
        var updates: [IPFamily: (elapsed: MonotonicTime, wall: WallTime)?] = [:]
        var isEligible: Bool = true
    }

    /// The rules are checked every few seconds, so this long without success is a failure.
    private static let silenceMaxMilliseconds: UInt64 = 60_000

    private let state: Locked<State> = Locked(State())

    public init() {}

    /// Whether the rules of every family are current.
    var isHealthy: Bool { state.withLock { $0.updates.values.allSatisfy(Self.isRecent) } }

    func expect(_ family: IPFamily) { state.withLock { $0.updates[family] = .some(nil) } }

    func updated(_ family: IPFamily) { state.withLock { $0.updates[family] = (.now(), .now()) } }

    /// A node that is about to be removed should get no new connections.
    func setEligible(_ isEligible: Bool) { state.withLock { $0.isEligible = isEligible } }

    /// Serves `/healthz` and `/livez` until the task is cancelled. It waits for a busy port.
    public func serve(host: String, port: Int, group: any EventLoopGroup, log: Logger) async {
        let handler = AsyncHTTPHandler(bodyBytesMax: 0) { [self] request, writer in
            let path: String = request.head.path
            guard path == "/healthz" || path == "/livez" else { return writer.respond(status: 404) }
            let (isGood, body) = answer(countsEligibility: path == "/healthz")
            writer.respond(
                status: isGood ? 200 : 503, headers: ["content-type": "application/json"],
                body: body.bytes())
        }
        var limits = HTTPLimits()
        limits.drainSeconds = 0
        limits.connectionsMax = 256
        var server: HTTPServer?
        var hasWarned: Bool = false
        repeat {
            guard server == nil else { continue }
            do {
                server = try await HTTPServer.start(
                    host: host, port: port, group: group, limits: limits, handler: handler)
            } catch {
                if !hasWarned { log.info("the proxy's health port \(port) is not open: \(error)") }
                hasWarned = true
            }
        } while (try? await Task.sleep(for: .seconds(server == nil ? 2 : 86_400))) != nil
        await server?.stop()
    }

    private func answer(countsEligibility: Bool) -> (Bool, JSON) {
        let now: State = state.withLock { $0 }
        let isHealthy: Bool = now.updates.values.allSatisfy(Self.isRecent)
        var body: JSON = ["currentTime": .string(WallTime.now().rfc3339)]
        let last: WallTime? = now.updates.values.compactMap { $0?.wall }.max()
        body["lastUpdated"] = last.map { .string($0.rfc3339) }
        body["healthy"] = .bool(isHealthy)
        if countsEligibility { body["nodeEligible"] = .bool(now.isEligible) }
        for family in IPFamily.allCases {
            guard let update = now.updates[family] else { continue }
            var status: JSON = ["healthy": .bool(Self.isRecent(update))]
            status["lastUpdated"] = update.map { .string($0.wall.rfc3339) }
            body.set(status, at: "status", family.rawValue)
        }
        return (isHealthy && (now.isEligible || !countsEligibility), body)
    }

    private static func isRecent(_ update: (elapsed: MonotonicTime, wall: WallTime)?) -> Bool {
        guard let update else { return false }
        return MonotonicTime.now() < update.elapsed.advanced(milliseconds: silenceMaxMilliseconds)
    }
}
