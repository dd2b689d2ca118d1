import Basics
import HTTP
import IngressRoutes
import NIOCore
import NetworkFaults

/// One side of an exchange: a connection in HTTP/1, a stream in HTTP/2.
protocol Peer: AnyObject {
    /// When this turns true again, the peer tells its exchange.
    var isWritable: Bool { get }
    func sendBody(_ bytes: ByteBuffer)
    func flush()
    /// The other side may have room for more of this side's body.
    func resumeReading()
    /// Ends the exchange as incomplete.
    func abort()
}

/// The client's side.
protocol Downstream: Peer {
    func sendHead(_ head: ResponseHead)
    func endResponse(trailers: HTTPHeaders)
}

/// The backend's side.
protocol Upstream: Peer {
    /// The memory that `abort` frees.
    var heldBytes: Int { get }
    func begin(_ exchange: Exchange)
    func endRequest()
}

extension Downstream {
    func send(_ refusal: Refusal, answersHead: Bool) {
        let answersHead = answersHead || refusal.status == 204
        let body = ByteBuffer(string: "\(refusal.status) \(refusal.message)\n")
        var headers: HTTPHeaders = [
            "content-type": "text/plain; charset=utf-8", "content-length": "\(body.readableBytes)",
        ]
        for (name, value) in refusal.headers { headers.add(name, value) }
        for cookie in refusal.cookies { headers.add("set-cookie", cookie) }
        let head = try? ResponseHead(
            status: refusal.status, headers: headers, isComplete: answersHead,
            answersHead: answersHead)
        guard let head else { return abort() }
        sendHead(head)
        if !answersHead { sendBody(body) }
        endResponse(trailers: [:])
    }
}

/// One request and its response: chooses an endpoint, relays both bodies, and retries where that
/// is safe. Used on one event loop.
final class Exchange {
    enum Failure {
        /// There was no connection, so the backend cannot have acted on the request.
        case unreachable
        /// The backend did not take the request, but may take it when asked again.
        case refused
        /// A pooled connection ended without a response. The endpoint may be healthy.
        case stale
        /// A new connection ended without a response.
        case lost
        case invalidResponse
    }

    private static let replayBytesMax = 64 * 1024
    private static let attemptsMax = 8
    /// Limits how many endpoints one request that crashes its backend can reach.
    private static let deliveriesMax = 3

    let original: RequestHead
    /// Nil while the backend gets `original`. Only its text can differ.
    private var rewritten: RequestHead?
    /// For the response.
    var addedHeaders: HTTPHeaders?
    let origin: Origin
    let worker: Worker
    private(set) var policy: RoutePolicy?
    /// The backend of a request that is a copy.
    let mirroredTo: Int?
    /// Chooses among the weighted backends of a rule.
    var draw: UInt64?
    var ruleState: RuleState?
    /// What an authentication server is asked about this request.
    var authentication: AuthenticationCheck?
    /// Set once the password has failed its check, so that it is not hashed again.
    var hasWrongPassword: Bool = false
    /// Set if this is itself a request to an authentication server.
    var askedBy: AuthenticationCheck?
    /// The certificate of the request's Gateway, for backends with TLS.
    var identity: ListenerCertificate?
    /// For the recorder and the monitor, if the backend does not say.
    var route: RouteName?
    /// Of the route, which is charged with the exchange's memory.
    var namespace: String = ""
    /// The part of the body that follows `body` and has not gone to a backend yet.
    var held: HeldBody?
    /// False once the whole body is there or a backend was asked for.
    var mayHoldBody: Bool = true
    private var bodyBytes = 0
    /// For the recorder, and nil without one.
    private var start: MonotonicTime?
    private var backend: Backend?
    /// What nginx logs for a client that leaves before the response.
    private var status = 499
    private var responseBytes = 0
    /// Nil once the exchange is over.
    private var downstream: (any Downstream)?
    private var upstream: (any Upstream)?
    private(set) var endpoint: Endpoint?
    /// Why the latest attempt failed.
    private(set) var lastFailure: String?
    private(set) var failed: [Endpoint] = []
    /// The body so far, while `canReplay`.
    private var body: ByteBuffer?
    private var canReplay = true
    private var hasRequestEnded = false
    private var hasResponse = false
    /// Whether the response has no declared length.
    private var isStream: Bool = false
    private var hasPaused = false
    var secretWait: SecretWait = SecretWait()
    private var usesHTTP2 = false
    private var attempts = 0
    private var deliveries = 0
    private var idleSeconds = 0
    /// For which the client has had no room for more of the response.
    private var blockedSeconds = 0

    init(
        _ request: consuming RequestHead, from downstream: any Downstream, at origin: Origin,
        on worker: Worker, mirroringTo backend: Int? = nil
    ) {
        mirroredTo = backend
        // A mirror's backend is a number in the routes that its original was given.
        if backend == nil { worker.refreshRoutes() }
        if request.isAmbiguous, backend == nil {
            request = worker.routes.unambiguous(request, from: origin)
        }
        worker.noteIntake(Holding.requestBytes + request.text.readableBytes)
        original = request
        self.origin = origin
        self.downstream = downstream
        self.worker = worker
        if worker.recorder != nil, backend == nil { start = .now() }
    }

    /// As the backend gets it.
    var request: RequestHead {
        get { rewritten ?? original }
        set { rewritten = newValue }
    }

    /// The same as `request.text`, without a copy of the whole head.
    var requestText: ByteBuffer { rewritten?.text ?? original.text }
    var isOver: Bool { downstream == nil }
    var routeName: RouteName { route ?? backend?.route ?? RouteName() }
    var isConnected: Bool { upstream != nil }
    var isBackendWritable: Bool { upstream?.isWritable == true }
    /// Whether nothing of the body has arrived yet.
    var isUntouched: Bool { bodyBytes == 0 && !hasRequestEnded }

    /// The memory that it keeps apart from the client's side.
    var heldBytes: Int {
        let bodies: Int = (body?.storageCapacity ?? 0) + (held?.heldBytes ?? 0)
        let peers: Int = (upstream?.heldBytes ?? 0) + (authentication?.heldBytes ?? 0)
        return Holding.requestBytes + 3 * original.text.readableBytes + bodies + peers
    }

    // MARK: Choosing an endpoint

    /// Each attempt uses the newest routes.
    func attempt() {
        guard !isOver else { return }
        do {
            if addedHeaders != nil || policy != nil || ruleState != nil || origin.certificate != nil
            {
                (rewritten, addedHeaders, policy) = (nil, nil, nil)
                ruleState?.responseHeaders = []
                ruleState?.retry = nil
            }
            if let mirroredTo { return try connect(to: mirroredTo) }
            if let askedBy, let server = askedBy.server {
                return try connect(to: server, for: askedBy.namespace)
            }
            switch try worker.routes.choose(original, from: origin) {
            case .route? where askedBy != nil: refuse(Routes.noAuthenticationRule)
            case .route(let candidate)?: try attempt(candidate)
            case .ingress(let backend)?: try attempt(backend)
            case nil: refuse(.unrouted(original, from: origin))
            }
        } catch {
            refuse(error)
        }
    }

    private func attempt(_ backend: Backend) throws(Refusal) {
        self.backend = backend
        namespace = backend.route.namespace
        (policy, identity) = (backend.policy, nil)
        if backend.isClosed { throw RoutePolicy.closed }
        if !backend.isPlain {
            try attempt(annotated: backend)
        } else if let pool = nextPool(of: backend, preferring: nil) {
            connect(pool, of: backend)
        }
    }

    /// If there is none, the exchange is refused or tried again later.
    func nextPool(of backend: Backend, preferring wanted: Endpoint?) -> EndpointPool? {
        if holdsBody(for: backend) { return nil }
        if let wanted, !failed.contains(wanted) { return worker.pool(for: wanted) }
        let pool = worker.nextPool(of: backend, as: identity, excluding: failed)
        if pool == nil { noEndpointLeft() }
        return pool
    }

    func connect(_ pool: EndpointPool, of backend: Backend) {
        attempts += 1
        self.backend = backend
        endpoint = pool.endpoint
        usesHTTP2 =
            backend.list.speaksHTTP2
            && (!original.isUpgrade || pool.endpoint.tlsProtocol != nil)
        if usesHTTP2 {
            pool.connectHTTP2(self)
        } else {
            pool.connectHTTP1(self, mayReuse: attempts == 1)
        }
    }

    private func noEndpointLeft() {
        guard attempts > 0 else {
            return refuse(Refusal(503, RouteFault.noEndpoints))
        }
        guard !hasPaused else {
            if !retryByRule() { refuse(Refusal(502, "no endpoint of the backend answered")) }
            return
        }
        // A pod can stop a moment before its replacement appears in the routes.
        hasPaused = true
        worker.loop.assumeIsolated().scheduleTask(in: .milliseconds(250)) { self.attempt() }
    }

    func connected(_ new: any Upstream) {
        upstream = new
        new.begin(self)
        // Any call on a peer can fail the attempt and start the next one.
        if upstream === new, let body { new.sendBody(body) }
        if upstream === new, hasRequestEnded { new.endRequest() }
        if upstream === new { advanceHeldBody() }
        if upstream === new, hasRequestEnded || body != nil || original.framing != .length(0) {
            new.flush()
            downstream?.resumeReading()
        }
    }

    func connectFailed(_ error: any Error) {
        // A server with a full accept queue is silent too, and may be the only endpoint.
        let isSilent = if case ChannelError.connectTimeout = error { true } else { false }
        if isSilent, attempts == 1, let endpoint {
            worker.log.warning(
                "\(request.host): \(endpoint) is silent; if a NetworkPolicy isolates it,"
                    + " admit the proxy as docs/reference/network-policies.md shows")
        }
        upstreamFailed(isSilent ? .refused : .unreachable, ConnectFailure.text(error))
    }

    func upstreamFailed(_ failure: Failure, _ reason: String) {
        upstream = nil
        guard !isOver, let endpoint else { return }
        lastFailure = reason
        var retries = canReplay && attempts < Self.attemptsMax && failure != .invalidResponse
        if failure == .stale || failure == .lost {
            deliveries += 1
            retries = retries && request.isIdempotent && deliveries < Self.deliveriesMax
        }
        // A rule with retries counts the deliveries itself.
        if failure == .lost, ruleState?.retry != nil { retries = false }
        if !retries, failure != .invalidResponse, retryByRule() { return }
        let blamesEndpoint = failure == .unreachable || failure == .lost
        if blamesEndpoint { failed.append(endpoint) }
        if blamesEndpoint || !retries {
            worker.log.warning("\(request.host): \(endpoint): \(reason)")
        }
        if retries { attempt() } else { refuse(Refusal(502, "the backend failed: \(reason)")) }
    }

    /// Gives up the present attempt and starts another after the rule's backoff. False if the rule
    /// allows no more, or the request cannot be sent again.
    func retryByRule() -> Bool {
        guard let state = ruleState, let retry = state.retry, state.retries < retry.attempts,
            canReplay
        else { return false }
        state.retries += 1
        state.backendDeadline.take()?.cancel()
        upstream.take()?.abort()
        (attempts, failed, hasPaused, idleSeconds) = (0, [], false, 0)
        state.backoff = worker.loop.assumeIsolated().scheduleTask(
            in: .milliseconds(retry.backoffMilliseconds)
        ) { self.attempt() }
        return true
    }

    // MARK: The request

    var wantsRequestBody: Bool {
        held?.wantsMore ?? upstream?.isWritable ?? (body?.readableBytes ?? 0 < Self.replayBytesMax)
    }

    func requestBody(_ bytes: ByteBuffer) {
        guard !isOver else { return }
        idleSeconds = 0
        for mirror in ruleState?.mirrors ?? [] { mirror.requestBody(bytes) }
        bodyBytes += bytes.readableBytes
        if let policy, bodyBytes > policy.bodyBytesMax, status != 101 {
            return refuse(.tooLarge)
        }
        guard let held else { return forward(bytes) }
        held.append(bytes)
        advanceHeldBody()
    }

    func forward(_ bytes: ByteBuffer) {
        idleSeconds = 0
        let total = (body?.readableBytes ?? 0) + bytes.readableBytes
        if upstream != nil, total > Self.replayBytesMax { forgetBody() }
        if canReplay { body.setOrWriteImmutableBuffer(bytes) }
        upstream?.sendBody(bytes)
    }

    func requestEnded() {
        mayHoldBody = false
        if let ruleState { for mirror in ruleState.mirrors { mirror.requestEnded() } }
        guard let held else { return forwardEnd() }
        held.isComplete = true
        advanceHeldBody()
    }

    func forwardEnd() {
        hasRequestEnded = true
        upstream?.endRequest()
    }

    func flushRequest() { upstream?.flush() }
    func resumeClient() { downstream?.resumeReading() }

    /// The backend or the disk has room for more of the body.
    func resumeRequest() {
        if held != nil {
            advanceHeldBody()
            flushRequest()
        }
        resumeClient()
    }

    private func forgetBody() {
        canReplay = false
        body = nil
    }

    // MARK: The response

    var wantsResponseBody: Bool { downstream?.isWritable ?? true }

    func responseHead(_ head: ResponseHead) {
        if ruleState?.retry?.codes.contains(head.status) == true, retryByRule() { return }
        idleSeconds = 0
        hasResponse = true
        status = head.status
        if worker.watchesAnswer(status) { noteAnswer(status, refusal: nil, head: head) }
        isStream = head.framing == .chunked || head.framing == .untilClose
        forgetBody()
        if authentication != nil { addAuthenticationCookies(with: status) }
        if addedHeaders == nil, ruleState == nil {
            downstream?.sendHead(head)
            return
        }
        var head: ResponseHead = addedHeaders.map(head.adding) ?? head
        if let ruleState {
            for changes in ruleState.responseHeaders { head.apply(changes) }
            if status == 101 { ruleState.cancelDeadlines() }
        }
        downstream?.sendHead(head)
    }

    func responseBody(_ bytes: ByteBuffer) {
        idleSeconds = 0
        responseBytes += bytes.readableBytes
        downstream?.sendBody(bytes)
    }

    func responseEnded(trailers: HTTPHeaders) {
        upstream = nil
        finish()
        downstream.take()?.endResponse(trailers: trailers)
    }

    func flushResponse() { downstream?.flush() }

    func downstreamBecameWritable() {
        blockedSeconds = 0
        upstream?.resumeReading()
    }

    // MARK: Ending early

    /// The client is gone.
    func cancel() {
        // A gRPC stream may rightly have no response for long.
        if !isOver, status == 499, !isConnected || hasRequestEnded && !usesHTTP2 {
            noteDeparture(after: idleSeconds)
        }
        finish()
        downstream = nil
        forgetBody()
        upstream.take()?.abort()
    }

    func refuse(_ refusal: Refusal) {
        guard let client = downstream else { return }
        if !hasResponse {
            status = refusal.status
            if worker.watchesAnswer(status) {
                noteAnswer(status, refusal: refusal, waitedSeconds: idleSeconds)
            }
        }
        cancel()
        var refusal = refusal
        for field in addedHeaders ?? [:] { refusal.headers[field.name] = field.value }
        refusal.cookies = authentication?.cookies(with: refusal.status) ?? []
        if hasResponse { client.abort() } else { client.send(refusal, answersHead: request.isHead) }
    }

    private func finish() {
        held = nil
        ruleState.take()?.end()
        authentication?.cancel()
        guard let start = start.take(), askedBy == nil else { return }
        worker.recorder?.record(
            RequestRecorder.Request(
                head: original, client: origin.address,
                route: routeName,
                endpoint: endpoint, status: status, responseBytes: responseBytes, start: start))
    }

    /// The backend's timeouts count only while the proxy waits for the backend.
    func tick() {
        // Other requests end by themselves, and a pod that only left its Service may finish them.
        if isStream || usesHTTP2 && !hasResponse, let endpoint, worker.hasRetired(endpoint) {
            return refuse(Refusal(502, "the endpoint has left its Service"))
        }
        guard wantsResponseBody else {
            idleSeconds = 0
            blockedSeconds += 1
            if blockedSeconds > Timeouts.write { refuse(Refusal(408, "the client reads nothing")) }
            return
        }
        idleSeconds += 1
        // A gRPC stream may send its headers only with its first message.
        let standard = hasResponse || usesHTTP2 ? Timeouts.stream : Timeouts.response
        let asked = upstream?.isWritable == false ? policy?.sendSeconds : policy?.readSeconds
        if !hasRequestEnded, wantsRequestBody, status != 101 {
            guard idleSeconds > max(asked ?? 0, standard) else { return }
            refuse(Refusal(408, "the request body did not arrive in time"))
        } else if idleSeconds > asked ?? standard, ruleState?.hasTimeouts != true || status == 101 {
            refuse(Refusal(504, "the backend did not answer in time"))
        }
    }
}
