import Basics
import HTTP
import IngressRoutes
import NIOCore
import Streams

/// The client of one request to an authentication server. It lives no longer than the exchange that
/// it is about, whose timeouts apply.
final class AuthenticationCheck: Downstream {
    private typealias Answer = (status: Int, headers: HTTPHeaders)

    /// For a question that a rule for all paths gets. Its approval waits for the verdict.
    private struct Trial {
        let subject: CatchAllVerdicts.Subject
        let values: RequestTemplate.Values
        let origin: Origin
        var state: CatchAllTrial = .askAsStranger
        var approval: Answer?
    }

    let rule: ForwardAuthentication
    /// Nil if the proxy's own routes lead to the server.
    let server: NamedServer?
    let namespace: String
    private(set) var answer: (status: Int, headers: HTTPHeaders)?
    private let subject: AuthenticationSubject
    private var question: Exchange?
    private var waiting: Exchange?
    private var trial: Trial?
    private var awaitsHead: Bool = false

    init(
        _ rule: ForwardAuthentication, about values: RequestTemplate.Values, in router: Router,
        domain: String
    ) {
        self.rule = rule
        let namespace: String = values.backend.route.namespace
        self.namespace = namespace
        let host: String = rule.server.hostName ?? values.head.host
        let isSameHost: Bool =
            host == values.head.host || router.hosts.values[host]?.isGuarded(by: rule) == true
        subject = isSameHost ? .sameHost(path: values.head.path) : .otherHost
        server = rule.server.url.flatMap { url in
            // Any namespace can write an Ingress for the name of somebody else's server.
            let path: Bytes = rule.server.path
            var steps: Int = IngressLimits.matchSteps
            let own: IngressRoutes.Backend? = router.hosts.values[url.host]?.backend(
                for: path, steps: &steps)
            if url.authority == url.host, steps >= 0, own?.route.namespace == namespace {
                return nil
            }
            return NamedServer(
                name: url.host, port: UInt16(clamping: url.port), appProtocol: url.scheme,
                followsAlias: true
            ).within(domain)
        }
    }

    /// The memory of the open question, or of the answer.
    var heldBytes: Int {
        let fields: [HTTPHeaders.Field] = (answer ?? trial?.approval)?.headers.fields ?? []
        return fields.reduce(question?.heldBytes ?? 0) { $0 + 64 + $1.value.utf8.count }
    }

    /// Attempts `exchange` again once there is an `answer`.
    func ask(about values: RequestTemplate.Values, for exchange: Exchange) throws(Refusal) {
        let head: RequestHead = try rule.question(about: values, subject: subject)
        let origin: Origin = exchange.origin.ofOwnRequest(isSecure: rule.server.isSecure)
        if case .otherHost = subject, server?.service == nil,
            let route: RouteName = exchange.worker.routes.catchAll(
                answering: head, to: rule.server, from: origin)
        {
            let tried = CatchAllVerdicts.Subject(
                guarded: values.backend.route, server: rule.server, catchAll: route)
            trial = Trial(subject: tried, values: values, origin: origin)
        }
        waiting = exchange
        send(head, from: origin, on: exchange.worker)
    }

    private func send(_ request: RequestHead, from origin: Origin, on worker: Worker) {
        var head: RequestHead = request
        // Parsing has taken the header out, and a proxy at the other end needs it.
        if let server, server.service == nil {
            head.replace([], with: [AuthenticationSubject.header: subject.headerValue])
        }
        awaitsHead = true
        let question = Exchange(head, from: self, at: origin, on: worker)
        self.question = question
        question.askedBy = self
        question.namespace = namespace
        question.requestEnded()
        question.attempt()
    }

    /// The server's cookies for a response with this status.
    func cookies(with status: Int) -> [String] {
        rule.setsCookies(with: status) ? answer?.headers.all("set-cookie") ?? [] : []
    }

    func cancel() {
        (waiting, trial) = (nil, nil)
        question.take()?.cancel()
    }

    func sendHead(_ head: ResponseHead) { conclude(head.status, head.http2Headers) }
    func abort() { conclude(502, [:]) }

    private func conclude(_ status: Int, _ headers: HTTPHeaders) {
        guard awaitsHead, let exchange = waiting else { return }
        awaitsHead = false
        // By then a short body has been read too, which leaves the connection fit for reuse.
        exchange.worker.loop.assumeIsolated().execute {
            self.question.take()?.cancel()
            guard self.waiting != nil,
                let answer: Answer = self.weigh((status, headers), on: exchange.worker)
            else { return }
            self.answer = answer
            self.cancel()
            exchange.attempt()
        }
    }

    /// Returns the answer that counts, or nil after it has asked the trial's next question.
    private func weigh(_ latest: Answer, on worker: Worker) -> Answer? {
        guard var trial else { return latest }
        let approval: Answer = trial.approval ?? latest
        guard (200..<300).contains(approval.status) else { return latest }
        let refusal: Answer = (Routes.noAuthenticationRule.status, [:])
        let verdicts: CatchAllVerdicts = worker.monitor.catchAlls
        if trial.approval != nil {
            trial.state = trial.state.next(
                after: CatchAllTrial.Answer(
                    status: latest.status, contentType: latest.headers["content-type"]))
        } else if let verdict = verdicts.verdict(on: trial.subject) {
            return verdict == .server ? approval : refusal
        }
        guard trial.state != .failed,
            let head = try? trial.state.question(of: rule, like: trial.values)
        else {
            return refusal
        }
        if case .ended(let verdict) = trial.state {
            verdicts.record(
                CatchAllVerdicts.Entry(
                    subject: trial.subject, verdict: verdict, question: head, origin: trial.origin))
            return verdict == .server ? approval : refusal
        }
        trial.approval = approval
        self.trial = trial
        send(head, from: trial.origin, on: worker)
        return nil
    }

    var isWritable: Bool { true }
    func sendBody(_ bytes: ByteBuffer) {}
    func flush() {}
    func resumeReading() {}
    func endResponse(trailers: HTTPHeaders) {}
}
