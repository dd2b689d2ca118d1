import Basics
import Documents
public import HTTP
public import HostFiles
import NIOCore
import NIOPosix
import Objects

/// Sends join requests to the first server that can answer them. Failures are `APIError`s.
public struct JoinClient: Sendable {
    private let servers: [ServerAddress]
    public let tls: TLSClientOptions
    /// For how long unreachable or unavailable servers are tried again.
    public var patienceMilliseconds: UInt64 = 15_000
    /// If it is set, the client waits without a limit, and tells it of each new cause.
    private var onWait: (@Sendable (String) -> Void)?

    public init(servers: [ServerAddress], tls: TLSClientOptions) {
        self.servers = servers
        self.tls = tls
    }

    /// A client that accepts any server. Send it no secret, and do not trust its answers.
    package init(unverified servers: [ServerAddress]) {
        var tls = TLSClientOptions(authorityPEM: "")
        tls.verifiesServer = false
        self.init(servers: servers, tls: tls)
    }

    /// The same client, but it asks each server only once.
    package var once: JoinClient {
        var client: JoinClient = self
        client.patienceMilliseconds = 0
        return client
    }

    /// Fetches the server's CA and checks it against the token, before any secret is sent.
    /// Returns a client that trusts it, and the token to send.
    ///
    /// - Parameter onWait: makes all requests wait for the server, and is told why.
    package static func trusting(
        _ given: GivenToken, server: ServerAddress, onWait: (@Sendable (String) -> Void)? = nil
    ) async throws -> (client: JoinClient, token: JoinToken) {
        var stranger = JoinClient(unverified: [server])
        stranger.onWait = onWait
        let authority: String
        do {
            authority = try await stranger.ask(.authority, true)
        } catch let error as APIError where error.code <= 405 {
            throw rejection(404, "\(server) is not a server of a cluster made with --cluster-init")
        }
        var client = JoinClient(servers: [server], tls: TLSClientOptions(authorityPEM: authority))
        client.onWait = onWait
        switch given {
        case .generated(let token):
            guard token.pins(authority) else {
                throw rejection(
                    401,
                    "the CA of \(server) is not the one that the token pins: the token belongs to"
                        + " another cluster, or the connection is intercepted")
            }
            return (client, token)
        case .chosen(let token):
            let own = TokenProof(
                by: .host, id: token.id, secretHash: token.secretHash, authorityPEM: authority)
            let answer: TokenProof = try await client.ask(.prove, own)
            guard answer.isValid(by: .server, secretHash: token.secretHash, authorityPEM: authority)
            else { throw rejection(401, "\(server) has not shown that it knows the token") }
            return (client, JoinToken(token, authorityPEM: authority))
        }
    }

    public func ask<Response: Decodable>(
        _ route: JoinRoute, _ message: some Encodable
    ) async throws -> Response {
        let body: Bytes = try JoinCoding.encode(message)
        let start: MonotonicTime = .now()
        var told: Set<String> = []
        var failure: APIError = rejection(503, "no server is known")
        // A server that stops can break one handshake; a refusal happens again.
        var brokenHandshakes: Int = 0
        repeat {
            for server in servers {
                do {
                    return try JoinCoding.decode(try await send(route, body, to: server))
                } catch let error as APIError where error.code >= 500 || error.code == 429 {
                    failure = error
                } catch let error as HTTPError {
                    failure = rejection(503, "cannot reach \(server): \(error)")
                    brokenHandshakes = error.code == .tls ? brokenHandshakes + 1 : 0
                    guard error.code == .tls, servers.count == 1 else { continue }
                    if tls.verifiesServer {
                        failure.message += "; do the servers have --tls-san \(server.host)?"
                    }
                    if brokenHandshakes > 1 { throw failure }
                }
            }
            let isLong: Bool = onWait != nil && start.advanced(milliseconds: 2_000) < .now()
            if isLong, told.count < 20, told.insert(failure.message).inserted {
                onWait?(failure.message)
            }
            try await Task.sleep(for: .milliseconds(isLong ? 1_000 : 100))
        } while onWait != nil || .now() < start.advanced(milliseconds: patienceMilliseconds)
        throw failure
    }

    private func send(_ route: JoinRoute, _ body: Bytes, to server: ServerAddress) async throws
        -> Bytes
    {
        let connection: HTTPClientConnection = try await HTTPClientConnection.connect(
            host: server.host, port: Int(server.port), tls: tls,
            group: MultiThreadedEventLoopGroup.singleton)
        let timer: Scheduled<Void> = connection.eventLoop.scheduleTask(in: .seconds(60)) {
            connection.close()
        }
        defer {
            timer.cancel()
            connection.close()
        }
        let response: HTTPClientResponse = try await connection.request(
            HTTPClientRequest(method: "POST", target: JoinRoute.prefix + route.rawValue),
            body: body, bodyBytesMax: 4 << 20)
        guard response.status != 200 else { return response.body }
        let message: String? = (try? JSON.parse(response.body))?["message"]?.stringValue
        throw rejection(response.status, message ?? "\(server) answered \(response.status)")
    }
}
