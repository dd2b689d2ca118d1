import AgentCore
public import Basics
public import HTTP
import Host
import KubernetesClient
import PodRuntime

/// Where the agent serves the kubelet's read-only paths over HTTPS.
public struct KubeletPort: Sendable {
    public let address: String
    /// 0 takes a free port.
    public let number: Int
    /// Nil admits callers from everywhere; otherwise the host itself and these ranges.
    public let callers: [IPNetwork]?
    /// The certificates as they are now. The port is reopened when they have changed. Blocking.
    public let tls: @Sendable () throws -> TLSServerOptions

    public init(
        address: String, number: Int, callers: [IPNetwork]?,
        tls: @escaping @Sendable () throws -> TLSServerOptions
    ) {
        self.address = address
        self.number = number
        self.callers = callers
        self.tls = tls
    }

    func admits(_ caller: String?) -> Bool {
        guard let callers else { return true }
        guard let source = caller.flatMap({ IPAddress($0) }) else { return false }
        return source.isLoopback || caller == address || callers.contains { $0.contains(source) }
    }
}

extension NodeAgent {
    /// Serves the port until the task is cancelled, and waits for one that is taken.
    func keepPort() async {
        guard let port = configuration.port, let api = configuration.api else {
            return nodeState.update { $0.kubeletPort = 0 }
        }
        let handler: any HTTPHandler = portHandler(port, api)
        var limits = HTTPLimits()
        limits.connectionsMax = 256
        limits.isGuarded = true
        // Strangers and refused uploads get at most half of the connections.
        limits.expendableConnections = ClaimPool(
            limitBytes: limits.connectionsMax / 2 * ConnectionPass.connectionBytes)
        var open: (server: HTTPServer, tls: TLSServerOptions)?
        var number: Int = port.number
        var told: String = ""
        repeat {
            do {
                let tls: TLSServerOptions = try await runtime.host.blocking { try port.tls() }
                if open?.tls.certificate !== tls.certificate
                    || open?.tls.clientAuthorityPEM != tls.clientAuthorityPEM
                {
                    await exchange(&open, with: nil)?.server.stop()
                    let server = try await HTTPServer.start(
                        host: port.address, port: exchange(&number, with: port.number), tls: tls,
                        group: runtime.host.group, limits: limits, handler: handler)
                    (open, number) = ((server, tls), server.port)
                }
                told = ""
            } catch {
                let problem: String = (error as? RuntimeError)?.message ?? "\(error)"
                if exchange(&told, with: problem) != problem, !Task.isCancelled {
                    configuration.log.warning("the kubelet port: \(problem)")
                    events.warnAboutNode("KubeletPortFailed", problem)
                }
            }
            nodeState.update { [bound = open?.server.port] in $0.kubeletPort = bound ?? 0 }
        } while await Pulse.deadlines.nextBeat(ofMilliseconds: open == nil ? 1_000 : 10_000)
        // Stopping waits for open requests, such as a followed log, and the agent must not.
        if let server = open?.server { Task { await server.stop() } }
    }

    private func portHandler(_ port: KubeletPort, _ api: KubernetesClient) -> any HTTPHandler {
        let access = PortAccess(nodeName: configuration.nodeName) { try await api.post($0, $1) }
        return AsyncHTTPHandler(bodyBytesMax: 0) { request, writer in
            do throws(PortAccess.Refusal) {
                guard port.admits(request.head.remoteAddress) else {
                    throw .init(status: 403, message: "this port is for the host and its pods")
                }
                try await access.check(request.head, now: .now())
                writer.pass?.vouch()
                guard request.head.method == "GET" else {
                    throw .init(status: 405, message: "this port serves only GET")
                }
                await self.serve(request.head, writer)
            } catch {
                writer.respond(
                    status: error.status, headers: ["content-type": "text/plain"],
                    body: Bytes((error.message + "\n").utf8))
            }
        }
    }
}
