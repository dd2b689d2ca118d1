package import Basics

import struct HTTP.HTTPHeaders
import struct NIOCore.ByteBuffer
import struct Streams.ServerURL

/// Finds out whether a rule for all paths of a host leads to an authentication server. Pure.
///
/// The objects look the same for a server with a host of its own, and for a site that gets the
/// questions because the server's rule is missing. Their answers to a stranger differ: a server
/// knows the path of `auth-url`, and a site treats it like any other path that it does not have.
package enum CatchAllTrial: Sendable, Equatable {
    /// The next question goes to `auth-url`, without credentials.
    case askAsStranger
    /// After a refusal, the same question goes to a path beside it, which no server has.
    case askAtStrayPath(after: Answer)
    case ended(Verdict)
    /// The backend was busy or unreachable. The request is refused, and the next one tries again.
    case failed

    /// The parts of a response that do not change with the path of a page that does not exist.
    package struct Answer: Sendable, Equatable {
        let status: Int
        let contentType: String?

        package init(status: Int, contentType: String?) {
            (self.status, self.contentType) = (status, contentType)
        }

        /// Whether it has one of the two statuses by which a server turns a client away.
        var isRefusal: Bool { status == 401 || status == 403 }
    }

    package enum Verdict: Sendable {
        /// It refuses a stranger at the path of `auth-url`, and answers otherwise beside that path.
        case server
        /// It answers in any other way, as a site could, so its approval means nothing.
        case site
    }

    /// From the range for documentation, which no server exempts from signing in.
    private static let strangerAddress: String = "203.0.113.1"

    /// The state after the answer to the current question.
    package func next(after answer: Answer) -> CatchAllTrial {
        switch (self, answer.status) {
        case (.ended, _), (.failed, _): self
        case (_, 408), (_, 429), (_, 502...504): .failed
        case (.askAsStranger, _): answer.isRefusal ? .askAtStrayPath(after: answer) : .ended(.site)
        case (.askAtStrayPath(let refusal), ..<500) where answer != refusal: .ended(.server)
        case (.askAtStrayPath, _): .ended(.site)
        }
    }

    /// A made-up path that differs from `path` only in its last name. A site may answer by the
    /// depth, the extension or a final slash, so these stay.
    package static func strayPath(beside path: Bytes) -> Bytes {
        let last: Int = path.lastIndex { $0 != .slash } ?? path.count
        let start: Int = path[..<last].lastIndex(of: .slash).map { $0 + 1 } ?? 0
        let end: Int? = path[start...].firstIndex { $0 == .slash || $0 == UInt8(ascii: ".") }
        return Bytes(path[..<start]) + Bytes("qzxj".utf8) + Bytes(path[(end ?? path.count)...])
    }

    /// The current question. Of the client's request it keeps only the host, and the headers by
    /// which a site chooses its page.
    package func question(of rule: ForwardAuthentication, like values: RequestTemplate.Values)
        throws(Refusal) -> RequestHead
    {
        let stray: String = RequestPath.encoded(AuthenticationSubject.arbitraryPath)
        var headers: HTTPHeaders = ["host": values.authority]
        for name in ["accept", "accept-language", "user-agent"] {
            for value in values.parsed.headers.all(name) { headers.add(name, value) }
        }
        var text = ByteBuffer(string: "GET \(stray) HTTP/1.1\r\n")
        text.writeFields(headers)
        var client = Origin.Client(Self.strangerAddress)
        client.isSecure = values.origin.isSecure
        let origin = Origin(client, local: "::1", port: values.origin.publicPort, isTLS: false)
        guard let request = try? RequestHead(text, from: origin) else {
            throw Refusal(400, "invalid request")
        }
        var head: RequestHead = try rule.question(
            about: RequestTemplate.Values(request, from: origin, to: values.backend),
            subject: .otherHost)
        if case .askAtStrayPath = self {
            let query = String(head.http2Request.target.drop { $0 != "?" })
            head.setTarget(RequestPath.encoded(Self.strayPath(beside: head.path)) + query)
        }
        return head
    }
}

extension Routes {
    /// The route that would get this question to `server`, if it is one for all paths of the host.
    package func catchAll(
        answering head: RequestHead, to server: ForwardAuthentication.Server, from origin: Origin
    ) -> RouteName? {
        var choice: Choice? = try? choose(head, from: origin)
        // Through DNS, the question may arrive at a Gateway's listener on another port.
        if choice == nil, let url = server.url, gateways.port(url.port, at: nil) != nil {
            let isTLS: Bool = url.scheme == "https"
            let there = Origin(
                Origin.Client("::1"), local: "::1", port: url.port, isTLS: isTLS,
                serverName: isTLS ? head.host : nil)
            choice = try? choose(head, from: there)
        }
        let stray: Bytes = AuthenticationSubject.arbitraryPath
        switch choice {
        case nil: return nil
        case .route(let candidate)?:
            return candidate.match.covers(stray) ? candidate.rule.names.first : nil
        case .ingress(let backend)?:
            return ingresses.mayAuthenticate(backend, host: head.host, .sameHost(path: stray))
                ? nil : backend.route
        }
    }
}
