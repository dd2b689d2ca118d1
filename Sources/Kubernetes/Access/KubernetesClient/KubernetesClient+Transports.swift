import Basics
public import HTTP
import NIOCore
package import Streams

extension KubernetesClient {
    /// On an open connection, which stays the caller's to close.
    package init(_ connection: HTTPClientConnection, within deadline: Duration) {
        self.init { request, body in
            try await Self.limit(deadline) { try await connection.request(request, body: body) }
        }
    }

    /// Shares the connection of the store's channel. If that gives no answer or a server's error,
    /// sends the request to each server in turn, so it must be safe to repeat.
    public init(
        sharing channel: GRPCChannel, tls: TLSClientOptions,
        endpoints: @escaping @Sendable () -> [GRPCChannel.Endpoint]
    ) {
        self.init { request, body in
            func send(on connection: HTTPClientConnection) async -> HTTPClientResponse? {
                try? await KubernetesClient(connection, within: .seconds(10)).send(request, body)
            }
            var response: HTTPClientResponse?
            if let connection = await channel.currentConnection() {
                response = await send(on: connection)
            }
            for endpoint in endpoints() where (response?.status ?? 500) >= 500 {
                let connection: HTTPClientConnection? = try? await HTTPClientConnection.connect(
                    host: endpoint.host, port: endpoint.port, tls: tls, group: channel.eventLoop)
                defer { connection?.close() }
                if let connection { response = await send(on: connection) }
            }
            guard let response else { throw HTTPError(.connect, "no API server responded") }
            return response
        }
    }

    /// Over HTTP/1.1, which proxies pass on. Each call has its own connection, so none is ever sent
    /// twice. `prepare` adds what every request needs, such as credentials.
    package init(
        _ client: BackendClient, to backend: Backend, tls: BackendTLS?, within deadline: Duration,
        prepare: @escaping @Sendable (HTTPClientRequest) -> HTTPClientRequest
    ) {
        self.init { request, body in
            try await Self.limit(deadline) {
                let answer: BackendResponse = try await client.open(
                    prepare(request), body: body, to: backend, tls: tls)
                defer { answer.body.close() }
                return try await answer.collect(bytesMax: 1 << 30)
            }
        }
    }

    private static func limit(
        _ deadline: Duration, _ exchange: @escaping @Sendable () async throws -> HTTPClientResponse
    ) async throws -> HTTPClientResponse {
        try await withTimeout(milliseconds: UInt64(clamping: deadline.wholeMilliseconds), exchange)
    }
}
