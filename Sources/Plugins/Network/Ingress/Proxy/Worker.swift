import Basics
import HTTP
import IngressRoutes
import Logging
import NIOCore
import Synchronization

/// In seconds.
enum Timeouts {
    /// For the TLS handshake and for a request head.
    static let head = 30
    static let idleClient = 75
    /// Below the five seconds after which Node.js and Apache close idle connections.
    static let idleBackend = 3
    static let idleHTTP2Backend = 60
    static let connect: Int64 = 2
    /// With a backend whose certificate is verified.
    static let handshake: Int64 = 10
    /// How long an unreachable endpoint is avoided.
    static let penalty = 3
    static let response = 60
    static let stream = 3600
    /// For a UDP flow without datagrams.
    static let flow: Int = 120
    /// For a peer that reads nothing.
    static let write = 300
    /// For the rest of a request that has been answered.
    static let linger = 10
    static let drain: Int64 = 2
    /// For a stream from an endpoint that has left its Service.
    static let removal: Int = 20
}

/// Something with timeouts. One sweep each second is cheaper than timers for each request.
protocol Supervised: AnyObject {
    func tick()
    /// The proxy is stopping: close once the open requests have ended.
    func drain()
    func close()
    /// Adds the memory that it keeps.
    func list(_ holdings: inout [Holding])
}

/// The state of the proxy on one event loop. Requests never leave their loop, and only the first
/// after a change of routes takes a lock.
final class Worker: @unchecked Sendable {
    // Sendable because it is used on `loop` only.
    let loop: any EventLoop
    let log: Logger
    let passwords: PasswordFiles
    let names: NameDirectory
    let recorder: RequestRecorder?
    let monitor: RouteMonitor
    /// How many more requests the monitor may look at closely until the next tick.
    var samplesLeft: Int = RouteMonitor.samplesPerSecond
    let passwordChecks: PasswordChecks
    private(set) var routes: Routes = Routes(ingresses: Router(), gateways: GatewayRouter())
    private var routesVersion: UInt64 = 0
    private let published: PublishedRoutes
    let budget: ConnectionBudget
    /// The clients whose first bytes have yet to decide who serves them.
    var arrivals: [ObjectIdentifier: any Channel] = [:] {
        didSet { needsTicks.store(true, ordering: .relaxed) }
    }
    /// False while the worker has nothing to time or to count. Any thread may read it.
    let needsTicks: Atomic<Bool> = Atomic(true)
    /// Since the last count.
    private var intakeBytes: Int = 0
    private var isCounting: Bool = false
    var openMirrors: Int = 0
    var openFlows: Int = 0
    private var date: (seconds: Int, text: String) = (0, "")
    private var pools: [Endpoint: EndpointPool] = [:]
    /// The seconds that are left for the streams of removed endpoints.
    private var retiring: [Endpoint: Int] = [:]
    private var members: [ObjectIdentifier: any Supervised] = [:]
    private var unflushed: [HTTP1Connection] = []
    private lazy var sends: SendBatch = SendBatch()
    private var drained: EventLoopPromise<Void>?
    private(set) var isDraining = false

    init(
        loop: any EventLoop, routes: PublishedRoutes, passwords: PasswordFiles,
        names: NameDirectory, recorder: RequestRecorder?, monitor: RouteMonitor,
        budget: ConnectionBudget, log: Logger
    ) {
        self.budget = budget
        self.loop = loop
        published = routes
        self.passwords = passwords
        self.names = names
        self.recorder = recorder
        self.monitor = monitor
        passwordChecks = PasswordChecks(loop: loop)
        self.log = log
    }

    /// Called where a connection, a request or a flow begins. Between two calls `routes` stays the
    /// same, so the steps of one decision read one version.
    func refreshRoutes() {
        assertOwner(loop.inEventLoop)
        if let newer = published.newer(than: routesVersion) { (routes, routesVersion) = newer }
    }

    /// Open exchanges keep their backend connections.
    func routesChanged() {
        refreshRoutes()
        cancelDialling()
    }

    /// A deleted pod's address is silent, so connecting to it would last until the timeout.
    private func cancelDialling() {
        for pool in pools.values.filter(\.isDialling)
        where pool.endpoint.serverName == nil && !routes.uses(pool.endpoint) {
            pool.cancelDialling()
        }
    }

    func retire(_ removed: RemovedEndpoints) {
        assertOwner(loop.inEventLoop)
        for endpoint in pools.keys where removed.contains(endpoint) {
            retiring[endpoint] = Timeouts.removal
        }
    }

    /// Whether the endpoint's streams have to end.
    func hasRetired(_ endpoint: Endpoint) -> Bool { !retiring.isEmpty && retiring[endpoint] == 0 }

    /// Whether the endpoint has left its Service, and no route has taken it up again.
    func hasLost(_ endpoint: Endpoint) -> Bool {
        !retiring.isEmpty && retiring[endpoint] != nil && !routes.uses(endpoint)
    }

    /// Round robin. An endpoint that was just unreachable is the last resort.
    func nextPool(
        of backend: Backend, as identity: ListenerCertificate?, excluding failed: [Endpoint]
    ) -> EndpointPool? {
        let endpoints = backend.endpoints
        guard !endpoints.isEmpty else { return nil }
        var lastResort: EndpointPool?
        // Other threads take turns too, so only the second pass is sure to see every endpoint.
        for step in 0..<2 * endpoints.count {
            var endpoint = endpoints[
                step < endpoints.count ? backend.nextTurn() : step - endpoints.count]
            if let identity, endpoint.tlsProtocol != nil { endpoint.identity = identity }
            if failed.contains(endpoint) { continue }
            let pool = pool(for: endpoint)
            if !pool.isPenalized { return pool }
            lastResort = pool
        }
        return lastResort
    }

    func pool(for endpoint: Endpoint) -> EndpointPool {
        assertOwner(loop.inEventLoop)
        if let pool = pools[endpoint] { return pool }
        let pool = EndpointPool(endpoint, worker: self)
        pools[endpoint] = pool
        needsTicks.store(true, ordering: .relaxed)
        return pool
    }

    /// The event loop runs its tasks after the sockets of one wait, and before it waits again.
    func flushAfterReads(_ connection: HTTP1Connection) {
        assertOwner(loop.inEventLoop)
        unflushed.append(connection)
        guard unflushed.count == 1 else { return }
        loop.execute {
            let connections: [HTTP1Connection] = exchange(&self.unflushed, with: [])
            self.unflushed.reserveCapacity(connections.count)
            if connections.count > 1 { self.sendTogether(connections) }
            for connection in connections { connection.flushQueued() }
        }
    }

    /// Calls no handler, so that no socket closes while a batch names it.
    private func sendTogether(_ connections: [HTTP1Connection]) {
        var rest: ArraySlice<HTTP1Connection> = connections[...]
        while !rest.isEmpty, sends.isOpen {
            let added: [HTTP1Connection] = rest.prefix(SendBatch.messagesMax).filter {
                $0.addOutput(to: sends)
            }
            for (connection, count) in zip(added, sends.submit()) { connection.noteSent(count) }
            rest = rest.dropFirst(SendBatch.messagesMax)
        }
    }

    /// For the `Date` header.
    func dateText() -> String {
        assertOwner(loop.inEventLoop)
        let now = Int(WallTime.now().seconds)
        if now != date.seconds { date = (now, httpDate(seconds: now)) }
        return date.text
    }

    func add(_ member: any Supervised) {
        assertOwner(loop.inEventLoop)
        members[ObjectIdentifier(member)] = member
        needsTicks.store(true, ordering: .relaxed)
    }

    func remove(_ member: any Supervised) {
        assertOwner(loop.inEventLoop)
        members[ObjectIdentifier(member)] = nil
        if members.isEmpty { drained.take()?.succeed() }
    }

    func tick() {
        assertOwner(loop.inEventLoop)
        samplesLeft = RouteMonitor.samplesPerSecond
        for (endpoint, seconds) in retiring {
            let isOver: Bool = pools[endpoint] == nil || seconds <= 1 && routes.uses(endpoint)
            retiring[endpoint] = isOver ? nil : max(seconds - 1, 0)
        }
        for member in Array(members.values) { member.tick() }
        for pool in Array(pools.values) { pool.tick() }
        pools = pools.filter { !$0.value.isUnused }
        let isIdle: Bool = members.isEmpty && pools.isEmpty && arrivals.isEmpty && retiring.isEmpty
        needsTicks.store(!isIdle, ordering: .relaxed)
    }

    /// Called for whatever may add to the worker's holdings.
    func noteIntake(_ bytes: Int) {
        intakeBytes += bytes
        guard intakeBytes > budget.creditBytes, !isCounting else { return }
        isCounting = true
        budget.count(on: loop).whenComplete { _ in self.isCounting = false }
    }

    /// The bytes that each namespace holds here.
    func count() -> [String: Int] {
        intakeBytes = 0
        return Holding.usage(holdings)
    }

    func shed(to allowance: [String: Int]) {
        for (namespace, count) in Holding.shed(holdings, to: allowance) {
            let owner: String = namespace.isEmpty ? "without a route" : "of namespace \(namespace)"
            log.warning(
                "the memory budget is used up: ended \(count) connections or requests \(owner)")
        }
    }

    private var holdings: [Holding] {
        assertOwner(loop.inEventLoop)
        var all: [Holding] = arrivals.values.map { channel in
            Holding(namespace: "", bytes: Holding.tlsBytes) { channel.drop() }
        }
        for member in members.values { member.list(&all) }
        // All workers share the directory, so only one counts it.
        if budget.workers.withLock({ $0.first === self }) { names.list(&all) }
        return all
    }

    /// Lets open requests end for a short time, then closes everything.
    func drain() -> EventLoopFuture<Void> {
        assertOwner(loop.inEventLoop)
        isDraining = true
        let promise = loop.makePromise(of: Void.self)
        drained = promise
        let timer = loop.scheduleTask(in: .seconds(members.isEmpty ? 0 : Timeouts.drain)) {
            promise.succeed()
        }
        for member in Array(members.values) { member.drain() }
        return promise.futureResult.map {
            timer.cancel()
            for member in Array(self.members.values) { member.close() }
            for pool in self.pools.values { pool.closeHTTP2() }
            self.pools = [:]
        }
    }
}

extension HTTPLimits {
    /// For clients. A stream's window is where its `GrowingWindow` starts.
    static let ingress: HTTPLimits = {
        var limits = HTTPLimits()
        limits.concurrentStreamsMax = 128
        limits.streamWindowBytes = 256 * 1024
        limits.connectionWindowBytes = Int32(4 * GrowingWindow.bytesMax)
        limits.writeTimeoutSeconds = Int64(Timeouts.write)
        // By default, gRPC servers disconnect a client that pings more often than every 5 minutes.
        limits.pingSeconds = 310
        limits.pingAnswerSeconds = 20
        return limits
    }()

    /// Backends are near, and fill a window whether or not the client reads.
    static let backends: HTTPLimits = {
        var limits: HTTPLimits = ingress
        limits.streamWindowBytes = 64 * 1024
        return limits
    }()
}

extension RecvByteBufferAllocator where Self == AdaptiveRecvByteBufferAllocator {
    /// The default shrinks until a typical head fills it, which costs a second read.
    static var ingress: Self { Self(minimum: 4096, initial: 4096, maximum: 65536) }
}
