import AgentCore
import Basics
import Documents
public import HTTP
import NIOCore
import PodRuntime

/// Posts to the Kubernetes API with the node's certificate. It shares the store channel's
/// connection, and if that fails tries each server in turn.
public final class APIClient: Sendable {
    private let endpoints: @Sendable () -> [GRPCChannel.Endpoint]
    private let tls: TLSClientOptions
    private let channel: GRPCChannel

    public init(
        endpoints: @escaping @Sendable () -> [GRPCChannel.Endpoint], tls: TLSClientOptions,
        channel: GRPCChannel
    ) {
        self.endpoints = endpoints
        self.tls = tls
        self.channel = channel
    }

    func post(_ path: String, _ body: JSON) async throws -> JSON {
        let request = HTTPClientRequest(
            method: "POST", target: path, headers: ["content-type": "application/json"])
        var response: HTTPClientResponse?
        if let connection = await channel.currentConnection() {
            response = await send(request, body, on: connection)
        }
        for endpoint in endpoints() where (response?.status ?? 500) >= 500 {
            let connection: HTTPClientConnection? = try? await HTTPClientConnection.connect(
                host: endpoint.host, port: endpoint.port, tls: tls, group: channel.eventLoop)
            defer { connection?.close() }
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
        let response: HTTPClientResponse?? = await interruptible {
            try? await connection.request(request, body: body.bytes())
        } by: {
            try? await Task.sleep(for: .seconds(10))
        }
        return response ?? nil
    }
}
