public import Basics
import FoundationEssentials
public import HTTP

/// Calls to webhooks and identity providers, which are written against kube-apiserver's client.
extension BackendClient {
    private static let redirectsMax: Int = 9
    private static let repeatsMax: Int = 10

    /// As `request`, but it follows redirects, and repeats a request whose answer has
    /// `Retry-After`. The time limit holds for all of that together.
    ///
    /// A redirect never leads from HTTPS to HTTP, and takes no `Authorization` to another server.
    public func call(
        _ first: HTTPClientRequest, body: Bytes = [], to backend: Backend, tls: BackendTLS?,
        timeoutMilliseconds: UInt64, bodyBytesMax: Int = 64 << 20
    ) async throws(HTTPError) -> HTTPClientResponse {
        let start: MonotonicTime = .now()
        func left() -> UInt64 {
            timeoutMilliseconds.saturatingSubtract(MonotonicTime.now().milliseconds(since: start))
        }
        var hop = Hop(request: first, body: body, backend: backend, tls: tls)
        var (redirects, repeats): (Int, Int) = (0, 0)
        while true {
            let response: HTTPClientResponse = try await request(
                hop.request, body: hop.body, to: hop.backend, tls: hop.tls,
                timeoutMilliseconds: left(), bodyBytesMax: bodyBytesMax)
            if [301, 302, 303, 307, 308].contains(response.status),
                let location: String = response.headers["location"]
            {
                guard redirects < Self.redirectsMax else {
                    throw HTTPError(.protocolViolation, "stopped after \(redirects + 1) redirects")
                }
                redirects += 1
                try hop.follow(location, keepsMethod: response.status >= 307)
                continue
            }
            guard response.status == 429 || response.status >= 500, repeats < Self.repeatsMax,
                let seconds: UInt64 = response.headers["retry-after"].flatMap({ UInt64($0) }),
                seconds.saturatingMultiply(1000) < left(),
                (try? await Task.sleep(for: .seconds(seconds))) != nil
            else { return response }
            repeats += 1
        }
    }
}

/// One request of a call.
private struct Hop {
    var request: HTTPClientRequest
    var body: Bytes
    var backend: Backend
    var tls: BackendTLS?

    mutating func follow(_ location: String, keepsMethod: Bool) throws(HTTPError) {
        let scheme: String = tls == nil ? "http" : "https"
        let origin: String = "\(scheme)://\(request.authority ?? backend.authority)"
        guard let base = URL(string: origin + request.target),
            let whole: String = URL(string: location, relativeTo: base)?.absoluteString,
            let parts = URLComponents(string: whole), let name: String = parts.scheme?.lowercased(),
            name == "https" || name == scheme, let next = ServerURL(whole, defaultScheme: scheme),
            let old = ServerURL(origin, defaultScheme: scheme)
        else {
            throw HTTPError(.protocolViolation, "redirected to something other than an https URL")
        }
        if (next.scheme, next.host.lowercased(), next.port)
            != (old.scheme, old.host.lowercased(), old.port)
        {
            backend = .address(host: next.host, port: next.port)
            request.headers.remove("authorization")
        }
        if next.scheme != scheme { tls = BackendTLS(authorityPEM: nil) }
        request.authority = next.authority
        request.target =
            (parts.path.isEmpty ? "/" : parts.percentEncodedPath)
            + (parts.percentEncodedQuery.map { "?" + $0 } ?? "")
        guard !keepsMethod else { return }
        (request.method, body) = ("GET", [])
        request.headers.remove("content-type")
    }
}
