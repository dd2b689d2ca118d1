import AgentCore
import Basics
public import HTTP
import PodRuntime
import Streams

extension NodeAgent {
    /// Serves what API servers ask over the tunnel. They have authorized the client.
    public var tunnelHandler: any HTTPHandler {
        StreamRouter(fallback: logHandler) { try await self.serveStream($0) }
    }

    private func serveStream(_ request: StreamRequest) async throws {
        let route: [String] = request.route
        switch (route.first, route.count) {
        case ("exec"?, 4), ("attach"?, 4): try await serveCommand(request)
        case ("portforward"?, 3):
            let sandbox: String = try sandboxID(route)
            let ports: [UInt16] = request.values("port").compactMap { UInt16($0) }
            let session = try PortForwardSession(request.head.headers, ports: ports) {
                try await self.runtime.forward(sandbox: sandbox, port: $0)
            }
            await session.run(on: request.accept(headers: session.handshake.headers))
        case ("pod"?, 4):
            let id: String = try sandboxID(route)
            let sandboxes: [PodSandbox] = await runtime.listPodSandboxes()
            guard let sandbox = sandboxes.first(where: { $0.id == id && $0.isReady }) else {
                throw StreamRefusal(503, "pod \"\(route[2])\" is not running")
            }
            try await dial(sandbox.ip, port: route[3], for: request)
        case ("node"?, 2): try await dial(runtime.host.address, port: route[1], for: request)
        default: throw StreamRefusal(404, "the node agent does not serve \(request.head.path)")
        }
    }

    private func serveCommand(_ request: StreamRequest) async throws {
        let route: [String] = request.route
        let wanted: [String] = request.values("stream")
        let streams = CommandStreams(
            stdin: wanted.contains("stdin"), stdout: wanted.contains("stdout"),
            stderr: wanted.contains("stderr"), tty: wanted.contains("tty"))
        let session = try CommandSession(request.head.headers, streams: streams)
        let all: [RuntimeContainer] = await runtime.listContainers(sandbox: try sandboxID(route))
        guard let container = all.last(where: { $0.name == route[3] && $0.state == .running })
        else {
            throw StreamRefusal(400, "container not found (\"\(route[3])\"): it is not running")
        }
        await session.run(on: request.accept(headers: session.handshake.headers)) {
            if route[0] == "attach" {
                return try await runtime.attach(to: container, streams: streams)
            }
            return try await PodPauses.process.entering(route[1]) {
                try await runtime.exec(
                    in: container, command: request.values("command"), streams: streams)
            }
        }
    }

    private func dial(_ host: String, port: String, for request: StreamRequest) async throws {
        let backend: ByteStream = try await .connect(
            host: host, port: Int(port) ?? 0, rule: .forObjects, group: runtime.host.group)
        await request.accept().splice(to: backend)
    }

    private func sandboxID(_ route: [String]) throws -> String {
        guard let uid = sandboxOfPod.withLock({ $0["\(route[1])/\(route[2])"] }) else {
            throw StreamRefusal(404, "pod \"\(route[2])\" is not on this node")
        }
        return uid
    }
}

extension StreamRequest {
    fileprivate func values(_ name: String) -> [String] {
        head.query.split(separator: "&").filter { $0.hasPrefix(name + "=") }
            .map { PercentCoding.decode($0.dropFirst(name.count + 1), plusIsSpace: true) }
    }
}
