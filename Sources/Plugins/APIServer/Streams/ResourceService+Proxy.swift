import Basics
import Documents
import GateCalls
import HTTP
import Kinds
import Objects
import Streams
import Views

/// The parts of `…/[SCHEME:]NAME[:PORT]/proxy/PATH?QUERY`.
private struct ProxyTarget {
    let isTLS: Bool
    let name: String
    let port: String
    /// The request's path up to and including `/proxy`.
    let prefix: String
    /// The rest of the path, still encoded.
    let path: String
    /// Empty, or starts with `?`.
    let query: String

    init(_ context: RequestContext) throws(APIError) {
        let head: HTTPRequestHead = context.request.head
        var parts = context.info.name.split(separator: ":", omittingEmptySubsequences: false)
        let scheme: Substring = parts.count == 3 ? parts.removeFirst() : ""
        let segments: [Substring] = head.path.split(separator: "/")
        let last: Int = context.kind.isNamespaced ? 6 : 4
        guard parts.count <= 2, !parts[0].isEmpty, ["", "http", "https"].contains(scheme),
            segments.count > last
        else {
            throw .badRequest("invalid \(context.kind.singular) request \"\(context.info.name)\"")
        }
        isTLS = scheme == "https"
        name = String(parts[0])
        port = parts.count == 2 ? String(parts[1]) : ""
        prefix = "/" + segments[...last].joined(separator: "/")
        path = String(head.path[segments[last].endIndex...])
        query = head.query.isEmpty ? "" : "?" + head.query
    }

    var requestTarget: String { (path.isEmpty ? "/" : path) + query }

    func portNumber() throws(APIError) -> Int {
        guard let number = UInt16(port), number > 0 else {
            throw .badRequest("port \"\(port)\" must be between 1 and 65535")
        }
        return Int(number)
    }
}

extension ResourceService {
    /// The `proxy` subresource of pods, Services and nodes.
    func proxy(_ context: RequestContext, _ writer: HTTPResponseWriter) async throws {
        let head: HTTPRequestHead = context.request.head
        let target = try ProxyTarget(context)
        if target.path.isEmpty, ["GET", "HEAD"].contains(head.method),
            head.headers["upgrade"] == nil
        {
            // Relative links work only below a path that ends in a slash.
            return writer.respond(
                status: 301, headers: ["location": target.prefix + "/" + target.query])
        }
        if context.kind != .node {
            let (pod, port) = try await proxiedPod(context, target)
            let route: NodeRoute = try await tunnels.route(to: pod, cache)
            return try await forward(context, target, writer) {
                try await route.dial(pod, port: port)
            }
        }
        let node: Object = try await readExisting(.node, namespace: "", name: target.name).object()
        let route: NodeRoute = try await tunnels.route(to: target.name, cache)
        let own: Int64? = node.status.path("daemonEndpoints", "kubeletEndpoint", "Port")?.intValue
        guard ["", "0", "10250", "\(own ?? 0)"].contains(target.port) else {
            let port: Int = try target.portNumber()
            return try await forward(context, target, writer) { try await route.dial(port: port) }
        }
        // Streams into pods are POST requests, which this permission must not allow.
        guard context.info.verb == "get" else { throw APIError.methodNotAllowed() }
        guard let path: String = TunnelPaths.forProxy(target.path) else {
            let served: String = TunnelPaths.proxied.joined(separator: ", ")
            throw APIError(
                code: 404, reason: "NotFound", message: "a node's proxy serves only \(served)")
        }
        let response: NodeResponse = try await route.get(path + target.query)
        defer { response.cancel() }
        writer.onCancel(response.cancel)
        writer.start(status: response.status, headers: Self.confined(response.headers, head))
        while let bytes = try await response.next() { try await writer.write(bytes) }
    }

    private func proxiedPod(_ context: RequestContext, _ target: ProxyTarget) async throws
        -> (CoreV1.Pod, port: Int)
    {
        let namespace: String = context.info.namespace
        if context.kind == .service {
            let endpoints: [Backend] = try await BackendResolver(cache: cache, tunnels: tunnels)
                .endpoints(namespace, target.name, port: target.port)
            // Only pods: a hand-written endpoint must not open the server's own network.
            for case .pod(_, let name, let port) in endpoints.shuffled() {
                guard let item = try await read(.pod, namespace: namespace, name: name) else {
                    continue
                }
                return (CoreV1.Pod(try item.object()), port)
            }
            throw BackendResolver.noEndpoints(target.name)
        }
        let item: StoredItem = try await readExisting(.pod, namespace: namespace, name: target.name)
        let pod = CoreV1.Pod(try item.object())
        let ports: [CoreV1.ContainerPort] = pod.spec.containers.flatMap(\.ports)
        if let declared = ports.first(where: { target.port.isEmpty || $0.name == target.port }) {
            return (pod, Int(declared.containerPort))
        }
        return (pod, target.port.isEmpty ? (target.isTLS ? 443 : 80) : try target.portNumber())
    }

    private func forward(
        _ context: RequestContext, _ target: ProxyTarget, _ writer: HTTPResponseWriter,
        dial: @escaping @Sendable () async throws -> ByteStream
    ) async throws {
        let head: HTTPRequestHead = context.request.head
        var headers: HTTPHeaders = head.headers.withoutCredentials
        // Links in compressed pages could not be rewritten.
        headers["accept-encoding"] = nil
        headers["x-forwarded-uri"] = head.path
        headers["x-forwarded-host"] = head.authority
        headers["x-forwarded-proto"] = "https"
        headers.addForwardedAddress(head.remoteAddress)
        let cookies: [String] = headers.all("cookie")
        if cookies.count > 1 { headers["cookie"] = cookies.joined(separator: "; ") }
        let request = HTTPClientRequest(
            method: head.method, target: target.requestTarget, headers: headers,
            authority: head.authority)
        let client = BackendClient(group: BackendResolver.group) { _ in try await dial() }
        var response: BackendResponse = try await client.open(
            request, body: context.body, to: .pod(namespace: "", name: target.name, port: 0),
            tls: target.isTLS ? .unverified : nil)
        if response.status == 101 { return await response.relay(to: writer) }
        var links = LinkRewriter(prefix: target.prefix, host: head.authority)
        response.headers = Self.confined(response.headers, head)
        response.headers["location"] = response.headers["location"].map(links.rewrite(url:))
        guard response.headers["content-type"]?.lowercased().hasPrefix("text/html") == true,
            response.headers["content-encoding"] == nil, response.status != 206
        else { return await response.relay(to: writer) }
        response.headers["content-length"] = nil
        await response.relay(to: writer) { links.rewrite(html: $0) }
    }

    /// Keeps a pod's pages out of this server's origin, which the dashboard uses. Behind
    /// `kubectl proxy` they have another origin already.
    private static func confined(_ headers: HTTPHeaders, _ request: HTTPRequestHead) -> HTTPHeaders
    {
        var result: HTTPHeaders = headers.endToEnd
        result["service-worker-allowed"] = nil
        if request.headers["x-forwarded-for"] == nil {
            result.add("content-security-policy", "sandbox allow-scripts allow-forms")
        }
        return result
    }
}
