public import Basics
public import NIOCore

/// Calls to any one of several servers.
///
/// One connection is open at a time. When it fails, or its server keeps saying that it is
/// unavailable, the next endpoint is dialled; when all have failed, those who wait are told, and
/// dialling goes on with growing pauses as long as there are calls to make. Only a unary call
/// that ends with `GRPCStatus.tryElsewhere` is made again, on each other server once: whether any
/// other call that failed took effect, only its caller can decide.
public final class GRPCChannel: @unchecked Sendable {
    // Sendable because all state belongs to `eventLoop`.
    public struct Endpoint: Sendable, Hashable {
        public var host: String
        public var port: Int
        public private(set) var unixPath: String?

        public init(host: String, port: Int) {
            self.host = host
            self.port = port
        }

        /// A Unix socket.
        public init(unixPath: String) {
            self.init(host: "localhost", port: 0)
            self.unixPath = unixPath
        }

        var name: String { unixPath ?? "\(host):\(port)" }
    }

    private static let pauseMillisecondsMax: Int64 = 2000
    private static let waitingMax = 10_000
    /// So many calls in a row that end as unavailable send us to another server.
    private static let failuresMax = 3

    public let eventLoop: any EventLoop
    private var endpoints: [Endpoint]
    private let tls: TLSClientOptions?
    private let limits: HTTPLimits
    /// Metadata `token` of every call: who calls, to etcd's services.
    let token: String?
    /// The largest message that a server may send. Set it before the first call.
    package var answerBytesMax: Int = 1 << 30

    private var connection: HTTPClientConnection?
    /// Connections that take no more requests and are finishing their open ones.
    private var retired: [HTTPClientConnection] = []
    private var isConnecting = false
    private var isClosed = false
    private var next = 0
    private var failedInRow = 0
    private var pauseMilliseconds: Int64 = 0
    private var failures = 0
    private var waiting: [GRPCCall] = []

    /// Dials on the first call.
    public init(
        endpoints: [Endpoint], tls: TLSClientOptions?, group: any EventLoopGroup,
        limits: HTTPLimits = HTTPLimits(), token: String? = nil
    ) {
        self.token = token
        precondition(!endpoints.isEmpty, "a channel needs an endpoint")
        eventLoop = group.next()
        self.endpoints = endpoints
        self.tls = tls
        self.limits = limits
    }

    /// Replaces the servers for later connections. An empty list is ignored.
    public func setEndpoints(_ endpoints: [Endpoint]) {
        if !endpoints.isEmpty { onLoop { self.endpoints = endpoints } }
    }

    /// One message each way; any thread. `done` is called once, on the event loop.
    public func unary(
        _ path: String, _ message: Bytes, timeoutMilliseconds: Int64 = 10_000,
        done: @escaping @Sendable (Result<Bytes, GRPCStatus>) -> Void
    ) {
        unary(path, message, timeoutMilliseconds, attempt: 1, done)
    }

    private func unary(
        _ path: String, _ message: Bytes, _ timeoutMilliseconds: Int64, attempt: Int,
        _ done: @escaping @Sendable (Result<Bytes, GRPCStatus>) -> Void
    ) {
        let client = GRPCUnaryClient { result in
            guard case .failure(GRPCStatus.tryElsewhere) = result, attempt < self.endpoints.count
            else { return done(result) }
            // After `ended` has left the server.
            self.eventLoop.execute {
                self.unary(path, message, timeoutMilliseconds, attempt: attempt + 1, done)
            }
        }
        let call = GRPCCall(self, path, client)
        call.timeoutMilliseconds = timeoutMilliseconds
        onLoop {
            call.loopSend(message)
            call.loopEnd()
            self.start(call)
        }
    }

    /// Any number of messages each way. A stream that fails is over; open another.
    public func stream(
        _ path: String, receiver: any GRPCClientReceiver, headers: HTTPHeaders = [:]
    ) -> GRPCClientStream {
        let call = GRPCCall(self, path, receiver)
        call.headers = headers
        call.holdsWindow = true
        onLoop { self.start(call) }
        return GRPCClientStream(call)
    }

    /// The connection in use, if any, for plain HTTP requests to the same server.
    public func currentConnection() async -> HTTPClientConnection? {
        try? await eventLoop.submit { self.connection }.get()
    }

    /// Fails what is open and takes no more calls.
    public func close() {
        onLoop {
            self.isClosed = true
            self.failWaiting(GRPCStatus(.unavailable, "channel closed"))
            for connection in self.retired { connection.close() }
            self.connection?.close()
            self.connection = nil
        }
    }

    func onLoop(_ body: @escaping @Sendable () -> Void) {
        if eventLoop.inEventLoop { body() } else { eventLoop.execute(body) }
    }

    // MARK: On the event loop

    private func start(_ call: GRPCCall) {
        assertOwner(eventLoop.inEventLoop)
        guard !isClosed else { return call.fail(GRPCStatus(.unavailable, "channel closed")) }
        call.startTimer()
        if let connection {
            if connection.takesRequests { return call.open(on: connection) }
            retired = retired.filter(\.isOpen) + [connection]
            connection.closeWhenIdle()
            self.connection = nil
        }
        guard waiting.count < Self.waitingMax else {
            return call.fail(GRPCStatus(.resourceExhausted, "too many calls wait for a server"))
        }
        waiting.append(call)
        if !isConnecting { connect() }
    }

    private func connect() {
        assertOwner(eventLoop.inEventLoop)
        isConnecting = true
        let (first, endpoints) = (next, endpoints)
        let winner = eventLoop.makePromise(of: (Int, HTTPClientConnection).self)
        let race = NIOLoopBoundBox((dialled: 0, failed: 0, isWon: false), eventLoop: eventLoop)

        // The kernel accepts connections for a process that hangs. A TLS handshake shows that the
        // server runs, and so does any answer to a request.
        @Sendable func awaitAnswer(_ connection: HTTPClientConnection) -> EventLoopFuture<Void> {
            winner.futureResult.whenSuccess { if $0.1 !== connection { connection.close() } }
            guard tls == nil, endpoints.count > 1 else {
                return eventLoop.makeSucceededVoidFuture()
            }
            let probe = HTTPClientRequest(
                method: "POST", target: "/grpc.health.v1.Health/Check",
                headers: ["content-type": "application/grpc", "te": "trailers"])
            return eventLoop.makeFutureWithTask {
                let answer = try? await connection.request(probe, body: [0, 0, 0, 0, 0])
                if answer == nil, !connection.isOpen { throw HTTPError.connectionClosed }
            }
        }

        // A server that is silent for a second may only be slow, so it stays in the race.
        @Sendable func dial(_ offset: Int) {
            guard offset == race.value.dialled, offset < endpoints.count, !race.value.isWon else {
                return
            }
            race.value.dialled += 1
            let endpoint: Endpoint = endpoints[(first + offset) % endpoints.count]
            var limits: HTTPLimits = self.limits
            // The kernel reports the death of a local peer.
            if endpoint.unixPath != nil { limits.pingSeconds = nil }
            let patience = eventLoop.scheduleTask(in: .seconds(1)) { dial(offset + 1) }
            HTTPClientConnection.dial(
                host: endpoint.host, port: endpoint.port, unixPath: endpoint.unixPath, tls: tls,
                on: eventLoop, limits: limits
            ).flatMap { connection in awaitAnswer(connection).map { connection } }
                .whenComplete { result in
                    patience.cancel()
                    switch result {
                    case .success(let connection):
                        race.value.isWon = true
                        winner.succeed((first + offset, connection))
                    case .failure(let error):
                        race.value.failed += 1
                        guard race.value.failed == endpoints.count else { return dial(offset + 1) }
                        winner.fail(error)
                        self.refused(endpoint, error)
                    }
                }
        }

        winner.futureResult.whenSuccess { position, connection in
            self.next = position
            self.connected(connection)
        }
        dial(0)
    }

    private func connected(_ connection: HTTPClientConnection) {
        assertOwner(eventLoop.inEventLoop)
        isConnecting = false
        guard !isClosed else { return connection.close() }
        failedInRow = 0
        failures = 0
        pauseMilliseconds = 0
        self.connection = connection
        connection.onClose { [weak self] in
            guard let self, self.connection === connection else { return }
            self.connection = nil
            self.next += 1
        }
        let calls = waiting
        waiting = []
        for call in calls where !call.isOver { start(call) }
    }

    private func refused(_ endpoint: Endpoint, _ error: any Error) {
        assertOwner(eventLoop.inEventLoop)
        failedInRow += 1
        var status = GRPCStatus(
            .unavailable, "no server reached; \(endpoint.name): " + ConnectFailure.text(error))
        status.isConnectionRefused = ConnectFailure.isRefusal(error)
        failWaiting(status)
        pauseMilliseconds = min(25 << min(failedInRow, 8), Self.pauseMillisecondsMax)
        eventLoop.scheduleTask(in: .milliseconds(pauseMilliseconds)) {
            self.isConnecting = false
            if !self.isClosed, !self.waiting.isEmpty { self.connect() }
        }
    }

    private func failWaiting(_ status: GRPCStatus) {
        assertOwner(eventLoop.inEventLoop)
        let calls = waiting
        waiting = []
        for call in calls { call.fail(status) }
    }

    /// A call over the connection has ended; a server that serves nothing is left.
    func ended(_ status: GRPCStatus, on connection: HTTPClientConnection?) {
        assertOwner(eventLoop.inEventLoop)
        guard let connection, connection === self.connection else { return }
        guard status.code == .unavailable || status.code == .deadlineExceeded else {
            failures = 0
            return
        }
        failures += 1
        guard failures >= Self.failuresMax || status == .tryElsewhere, endpoints.count > 1 else {
            return
        }
        failures = 0
        next += 1
        self.connection = nil
        guard status == .tryElsewhere else { return connection.close() }
        // The other calls are about to get the same answer, which tells that nothing was done.
        retired = retired.filter(\.isOpen) + [connection]
        connection.closeWhenIdle()
        eventLoop.scheduleTask(in: .seconds(1)) { connection.close() }
    }
}
