public import Basics
public import HTTP
public import NIOCore

/// Makes HTTP and HTTPS requests to pods and Services from a process outside the pod network.
public final class BackendClient: Sendable {
    /// Opens a TCP connection to a pod or Service.
    public typealias Dial = @Sendable (Backend) async throws -> ByteStream

    private struct Idle {
        let backend: Backend
        let tls: BackendTLS?
        let connection: BackendConnection
        let expiry: Scheduled<Void>
    }

    private static let cachedMax: Int = 64

    private let group: @Sendable () -> any EventLoopGroup
    private let dial: Dial?
    private let idle: Locked<[Idle]> = Locked([])
    private let contexts: Locked<[BackendTLS: ClientTLS]> = Locked([:])

    /// Without `dial`, only addresses can be reached. `group` is evaluated for each connection.
    public init(group: @autoclosure @escaping @Sendable () -> any EventLoopGroup, dial: Dial? = nil)
    {
        self.group = group
        self.dial = dial
    }

    /// Returns the whole response. Connections are reused, and the request is sent again if a
    /// reused one turns out to be closed.
    public func request(
        _ request: HTTPClientRequest, body: Bytes = [], to backend: Backend, tls: BackendTLS?,
        timeoutMilliseconds: UInt64, bodyBytesMax: Int = 64 << 20
    ) async throws(HTTPError) -> HTTPClientResponse {
        do {
            return try await withTimeout(milliseconds: timeoutMilliseconds) {
                let (connection, response) = try await self.sendPooled(request, body, backend, tls)
                var isReusable: Bool = false
                defer {
                    if isReusable {
                        self.keep(connection, backend, tls)
                    } else {
                        connection.close()
                    }
                }
                let whole: HTTPClientResponse = try await response.collect(bytesMax: bodyBytesMax)
                isReusable = response.isKeptAlive && response.status != 101
                return whole
            }
        } catch {
            throw error as? HTTPError ?? HTTPError(.connect, "\(error)")
        }
    }

    /// Returns at the head of the response, on a connection of its own. An `Upgrade` header is
    /// passed on; other hop-by-hop headers are not. `rule` applies to an address, and `closes` asks
    /// the server to close the connection after the response.
    public func open(
        _ request: HTTPClientRequest, body: Bytes = [], to backend: Backend, tls: BackendTLS?,
        rule: DialRule = .unrestricted, closes: Bool = false
    ) async throws(HTTPError) -> BackendResponse {
        do {
            return try await connect(backend, tls, rule: rule)
                .exchange(request, body: body, authority: backend.authority, closes: closes)
        } catch {
            throw error as? HTTPError ?? HTTPError(.connect, "\(error)")
        }
    }

    private func sendPooled(
        _ request: HTTPClientRequest, _ body: Bytes, _ backend: Backend, _ tls: BackendTLS?
    ) async throws -> (BackendConnection, BackendResponse) {
        let host: String = backend.authority
        if let used = takeIdle(where: { $0.backend == backend && $0.tls == tls }),
            let response = try? await used.exchange(request, body: body, authority: host)
        {
            return (used, response)
        }
        let fresh: BackendConnection = try await connect(backend, tls)
        return (fresh, try await fresh.exchange(request, body: body, authority: host))
    }

    private func connect(_ backend: Backend, _ tls: BackendTLS?, rule: DialRule = .unrestricted)
        async throws -> BackendConnection
    {
        try Task.checkCancellation()
        let context: ClientTLS? = try tls.map { try self.context(for: $0) }
        let channel: any Channel = try await channel(to: backend, rule: rule)
        let made: EventLoopFuture<BackendConnection> = channel.eventLoop.submit {
            try BackendConnection(
                channel, tls: context, serverName: tls?.serverName ?? backend.host)
        }
        made.whenFailure { _ in channel.close(promise: nil) }
        return try await made.get()
    }

    private func channel(to backend: Backend, rule: DialRule) async throws -> any Channel {
        if case .address(let host, let port) = backend {
            return try await Sockets.connect(host: host, port: port, rule: rule, group: group())
        }
        guard let dial else { throw HTTPError(.connect, "no route to \(backend.authority)") }
        let remote: ByteStream = try await dial(backend)
        do {
            // NIO's TLS and HTTP handlers need a channel, which a socket pair provides.
            let (channel, local) = try await Sockets.pair(group: group())
            Task { await local.splice(to: remote) }
            return channel
        } catch {
            remote.close()
            throw error
        }
    }

    private func context(for tls: BackendTLS) throws -> ClientTLS {
        if let known = contexts.withLock({ $0[tls] }) { return known }
        let made: ClientTLS = try tls.makeClient()
        contexts.withLock { contexts in
            if contexts.count >= Self.cachedMax { contexts = [:] }
            contexts[tls] = made
        }
        return made
    }

    private func keep(_ connection: BackendConnection, _ backend: Backend, _ tls: BackendTLS?) {
        guard idle.withLock({ $0.count }) < Self.cachedMax else { return connection.close() }
        let expiry: Scheduled<Void> = connection.channel.eventLoop.scheduleTask(in: .seconds(30)) {
            if self.takeIdle(where: { $0.connection === connection }) != nil { connection.close() }
        }
        let entry = Idle(backend: backend, tls: tls, connection: connection, expiry: expiry)
        idle.withLock { $0.append(entry) }
    }

    private func takeIdle(where matches: (Idle) -> Bool) -> BackendConnection? {
        let found: Idle? = idle.withLock { idle in
            guard let index = idle.lastIndex(where: matches) else { return nil }
            return idle.remove(at: index)
        }
        found?.expiry.cancel()
        return found?.connection
    }
}
