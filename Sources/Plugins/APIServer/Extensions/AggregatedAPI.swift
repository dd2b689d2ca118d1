import Basics
import Documents
import HTTP
import Identity
import Objects
import Streams
import Views

/// An API version that an APIService hands to another server.
final class AggregatedAPI: Sendable {
    /// What the latest probe found.
    struct Health: Sendable {
        /// Nil before the first probe.
        var condition: StatusCondition?
        /// The entries of its APIResourceList.
        var resources: [JSON] = []
        /// Its entry in `/openapi/v3`.
        var openAPI: JSON?
    }

    private static let requestMilliseconds: UInt64 = 60_000
    private static let probeMilliseconds: UInt64 = 5000

    let spec: APIRegistrationV1.APIServiceSpec
    let health: Locked<Health> = Locked(Health())
    private let backends: BackendClient
    private let frontProxy: FrontProxy?

    init(_ spec: APIRegistrationV1.APIServiceSpec, backends: BackendClient, frontProxy: FrontProxy?)
    {
        self.spec = spec
        self.backends = backends
        self.frontProxy = frontProxy
    }

    var name: String { "\(spec.version).\(spec.group)" }
    var path: String { "apis/\(spec.group)/\(spec.version)" }
    private var port: Int { Int(spec.service.port ?? 443) }
    private var backend: Backend {
        .service(namespace: spec.service.namespace, name: spec.service.name, port: port)
    }

    /// Returns nil after relaying a stream.
    func forward(
        _ request: HTTPRequest, _ info: RequestInfo, as user: UserInfo, _ writer: HTTPResponseWriter
    ) async throws(APIError) -> APIResponse? {
        let head: HTTPRequestHead = request.head
        var headers: HTTPHeaders = FrontProxy.headers(head.headers, for: user)
        headers.addForwardedAddress(head.remoteAddress)
        let passed = HTTPClientRequest(
            method: head.method,
            target: head.query.isEmpty ? head.path : "\(head.path)?\(head.query)",
            headers: headers)
        let isPlain: Bool = ["", "status", "scale"].contains(info.subresource)
        let mayStream: Bool =
            !isPlain || info.verb == "watch"
            || head.headers["upgrade"] != nil
        do {
            let tls: BackendTLS = try makeTLS()
            if mayStream {
                let response: BackendResponse = try await withTimeout(
                    milliseconds: Self.requestMilliseconds
                ) {
                    try await self.backends.open(
                        passed, body: request.body, to: self.backend, tls: tls)
                }
                await response.relay(to: writer)
                return nil
            }
            let answer: HTTPClientResponse = try await exchange(passed, request.body, tls)
            var response = APIResponse(
                status: answer.status,
                contentType: answer.headers["content-type"] ?? "application/json", body: answer.body
            )
            response.headers = answer.headers.endToEnd
            return response
        } catch {
            throw .serviceUnavailable("cannot reach APIService \(name): \(error)")
        }
    }

    /// Only reads use pooled connections, on which a request may be sent twice.
    private func exchange(_ request: HTTPClientRequest, _ body: Bytes, _ tls: BackendTLS)
        async throws -> HTTPClientResponse
    {
        if request.method == "GET" {
            return try await backends.request(
                request, to: backend, tls: tls, timeoutMilliseconds: Self.requestMilliseconds)
        }
        return try await withTimeout(milliseconds: Self.requestMilliseconds) {
            let response = try await self.backends.open(
                request, body: body, to: self.backend, tls: tls)
            defer { response.body.close() }
            return try await response.collect(bytesMax: 64 << 20)
        }
    }

    /// Updates `health` and returns the Available condition.
    func probe(_ resolver: BackendResolver) async -> StatusCondition {
        var found = Health()
        var condition = StatusCondition("Available", false, "ServicePortError", "")
        do {
            let endpoints = try await resolver.endpoints(
                spec.service.namespace, spec.service.name, port: String(port))
            condition.reason = "MissingEndpoints"
            if endpoints.isEmpty { throw BackendResolver.noEndpoints(spec.service.name) }
            condition.reason = "FailedDiscoveryCheck"
            found.resources = try await fetch("/" + path)["resources"]?.elements ?? []
            if let url = try? await fetch("/openapi/v3").path("paths", path, "serverRelativeURL")?
                .stringValue,
                url.hasPrefix("/openapi/v3/" + path)
            {
                found.openAPI = ["serverRelativeURL": .string(url)]
            }
            condition = StatusCondition("Available", true, "Passed", "all checks passed")
        } catch {
            if (error as? APIError)?.code == 404 { condition.reason = "ServiceNotFound" }
            condition.message = String("\(error)".prefix(1000))
        }
        found.condition = condition
        // Discovery compares them on each request, which costs nothing for the same array.
        let known: [JSON] = health.withLock { $0.resources }
        if known == found.resources { found.resources = known }
        health.withLock { [found] in $0 = found }
        return condition
    }

    private func fetch(_ target: String) async throws -> JSON {
        let headers: HTTPHeaders = FrontProxy.headers(
            ["accept": "application/json"], for: .system("kube-aggregator"))
        let response: HTTPClientResponse = try await backends.request(
            HTTPClientRequest(method: "GET", target: target, headers: headers), to: backend,
            tls: try makeTLS(),
            timeoutMilliseconds: Self.probeMilliseconds, bodyBytesMax: 8 << 20)
        guard (200..<300).contains(response.status) else {
            throw HTTPError(.refused, "GET \(target) returned status \(response.status)")
        }
        guard let json = try? JSON.parse(response.body), json.objectValue != nil else {
            throw HTTPError(.refused, "GET \(target) returned no JSON object")
        }
        return json
    }

    private func makeTLS() throws -> BackendTLS {
        let bundle: Bytes = try Base64.decode(spec.caBundle).get()
        return BackendTLS(
            authorityPEM: bundle.isEmpty ? nil : String(decoding: bundle, as: UTF8.self),
            certificate: try frontProxy?.certificate(), verifies: !spec.insecureSkipTLSVerify)
    }
}
