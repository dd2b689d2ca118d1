import Basics
import Documents
public import HTTP
public import NIOCore

/// Posts to the Kubernetes API with the node's certificate, trying each server in turn.
public final class APIClient: Sendable {
    private let endpoints: @Sendable () -> [GRPCChannel.Endpoint]
    private let tls: TLSClientOptions
    private let group: any EventLoopGroup
    /// A connection that no request is using.
    private let idle: Locked<HTTPClientConnection?> = Locked(nil)

    public init(
        endpoints: @escaping @Sendable () -> [GRPCChannel.Endpoint], tls: TLSClientOptions,
        group: any EventLoopGroup
    ) {
        self.endpoints = endpoints
        self.tls = tls
        self.group = group
    }

    func post(_ path: String, _ body: JSON) async throws -> JSON {
        let request = HTTPClientRequest(
            method: "POST", target: path, headers: ["content-type": "application/json"])
        var response: HTTPClientResponse?
        if let connection = swapIdle(nil) { response = await send(request, body, on: connection) }
        for endpoint in endpoints() where (response?.status ?? 500) >= 500 {
            let connection: HTTPClientConnection? = try? await HTTPClientConnection.connect(
                host: endpoint.host, port: endpoint.port, tls: tls, group: group)
            if let connection { response = await send(request, body, on: connection) }
        }
        guard let response else { throw RuntimeError("Unavailable", "no API server responded") }
        let json: JSON = (try? JSON.parse(response.body)) ?? .null
        guard response.status < 300 else {
            throw RuntimeError("HTTP \(response.status)", json["message"]?.stringValue ?? path)
        }
        return json
    }

    private func send(
        _ request: HTTPClientRequest, _ body: JSON, on connection: HTTPClientConnection
    ) async -> HTTPClientResponse? {
        let timer: Scheduled<Void> = connection.eventLoop.scheduleTask(in: .seconds(10)) {
            connection.close()
        }
        defer { timer.cancel() }
        let response: HTTPClientResponse? = try? await connection.request(
            request, body: body.bytes())
        (response == nil ? connection : swapIdle(connection))?.close()
        return response
    }

    private func swapIdle(_ connection: HTTPClientConnection?) -> HTTPClientConnection? {
        idle.withLock { idle in
            let previous: HTTPClientConnection? = idle
            idle = connection
            return previous
        }
    }
}
