import Basics
import HTTP
import IngressRoutes

extension Worker {
    /// Whether the monitor wants to hear of an answer with this status. Of most it does not.
    func watchesAnswer(_ status: Int) -> Bool {
        status >= 500 || samplesLeft > 0 || monitor.wantsSuccesses
    }
}

/// Tells the `RouteMonitor` how a client's request has ended.
extension Exchange {
    /// Other statuses from 500 on blame the request.
    private static let failures: [Int] = [500, 502, 503, 504]
    private static let refusals: [Int] = [401, 403, 404]
    private static let rejections: [Int] = [400, 404]
    private static let redirects: [Int] = [301, 302, 303, 307, 308]

    /// `refusal` is nil if the status is the backend's.
    func noteAnswer(
        _ status: Int, refusal: Refusal?, head: ResponseHead? = nil, waitedSeconds: Int = 0
    ) {
        guard isOfClient else { return }
        let monitor: RouteMonitor = worker.monitor
        let route: RouteName = routeName
        if Self.failures.contains(status) {
            guard !route.ingress.isEmpty, policy?.isClosed != true else { return }
            var text: String = "the backend answers \(status)"
            if let refusal { text = "the proxy answers \(status): \(refusal.message)" }
            if refusal != nil, let lastFailure, !text.hasSuffix(lastFailure) {
                text += " (\(lastFailure))"
            }
            let failure = RouteMonitor.Failure(
                refusal == nil ? .backend : .proxy, text, endpoint: endpoint)
            return monitor.note(failure, of: route, waitedSeconds: waitedSeconds)
        }
        if let head, Self.redirects.contains(status), leadsBack(head) {
            return noteRejection("the backend redirects requests to their own address", route)
        }
        var isLost: Bool = Self.refusals.contains(status) || Self.rejections.contains(status)
        if worker.samplesLeft > 0 {
            worker.samplesLeft -= 1
            isLost = sample(status, refusal, route)
        }
        // The proxy's own redirects and refusals say nothing about the backend.
        if refusal == nil, !isLost { monitor.noteSuccess(of: route) }
    }

    /// The client has left after so many seconds without a response.
    func noteDeparture(after seconds: Int) {
        guard isOfClient, seconds >= 2, let endpoint else { return }
        let text: String =
            "clients give up while the backend does not "
            + (isConnected ? "answer" : "take the connection")
        worker.monitor.note(
            RouteMonitor.Failure(isConnected ? .backend : .proxy, text, endpoint: endpoint),
            of: routeName, waitedSeconds: seconds)
    }

    private var isOfClient: Bool { askedBy == nil && mirroredTo == nil }

    private func leadsBack(_ head: ResponseHead) -> Bool {
        guard original.method == "GET", let location: String = head.http2Headers["location"] else {
            return false
        }
        let site: String = (origin.isSecure ? "https://" : "http://") + original.host
        guard location.hasPrefix(site) else { return location == original.target }
        // The port that the client sees may be that of a load balancer.
        return location.dropFirst(site.count).drop { $0 == ":" || $0.isNumber } == original.target
    }

    private func noteRejection(_ text: String, _ route: RouteName) {
        guard !route.ingress.isEmpty else { return }
        let path: String = request.target == original.target ? "as the client sent it" : "rewritten"
        worker.monitor.note(
            RouteMonitor.Failure(
                .rejection, "\(text), and gets the path \(path)", endpoint: endpoint),
            of: route)
    }

    /// Strangers are turned away all the time. That is a failure, and the result is true, only if
    /// the same client's same request used to succeed, or if no request of the route ever has.
    private func sample(_ status: Int, _ refusal: Refusal?, _ route: RouteName) -> Bool {
        var hasher = Hasher()
        hasher.combine(origin.address)
        hasher.combine(origin.isSecure)
        hasher.combine(original.host)
        hasher.combine(original.path)
        hasher.combine(original.http2Request.headers["authorization"])
        let fingerprint: Int = hasher.finalize()
        let delivery = RouteMonitor.Delivery(
            route: route, path: request.target.prefix { $0 != "?" }.hashValue)
        guard status >= 400 else {
            if refusal == nil { worker.monitor.noteServed(fingerprint, by: delivery) }
            return false
        }
        let earlier: RouteMonitor.Delivery? = worker.monitor.earlierDelivery(of: fingerprint)
        if refusal == nil, Self.rejections.contains(status),
            earlier.map({ $0 == delivery }) ?? worker.monitor.hasNeverWorked(route)
        {
            let hint: String = status == 400 ? ", as one that expects TLS does" : ""
            // The diagnosis tells by this word that the request used to be served.
            let change: String = earlier == nil ? "" : "now "
            noteRejection("the backend \(change)answers only \(status)\(hint)", route)
            return true
        }
        // A session at an authentication server may simply have expired.
        guard Self.refusals.contains(status), authentication == nil,
            let earlier,
            refusal != nil || earlier != delivery
        else { return false }
        let text: String =
            refusal.map { "the proxy answers \(status): \($0.message)" }
            ?? "they now go to another backend or path, which answers \(status)"
        worker.monitor.note(RouteMonitor.Failure(.refusal, text), of: earlier.route)
        return true
    }
}
