import Basics
import HTTP
import Kinds
import Objects

/// Discovery and OpenAPI as bytes, made when first asked for.
final class Documents: Sendable {
    /// Requests for the same missing parts wait for each other, without holding a thread.
    private actor Builder {
        private var builder: DocumentBuilder = DocumentBuilder(Kinds.registry)

        func document(_ request: DocumentRequest, with external: AggregatedDiscovery)
            -> PublishedDocument?
        {
            builder.document(request, with: external)
        }
    }

    /// All that documents are made from.
    private struct Source: Sendable, Equatable {
        /// Of the kind registry.
        let generation: Int
        let external: AggregatedDiscovery
    }

    private struct Finished: Sendable {
        var source: Source?
        var documents: [DocumentRequest: PublishedDocument] = [:]
        var byteCount: Int = 0
    }

    private static let swaggerType = "application/com.github.proto-openapi.spec.v2"
    private static let finishedBytesMax: Int = 4 << 20
    private let finished: Locked<Finished> = Locked(Finished())
    /// There are two, so that discovery never waits for OpenAPI.
    private let discovery: Builder = Builder()
    private let openAPI: Builder = Builder()

    /// Answers a get, and refuses other verbs. Leaves the event loop unless the document is ready.
    func respond(
        _ info: RequestInfo, _ query: QueryParameters, _ headers: HTTPHeaders,
        with external: AggregatedDiscovery
    ) async throws(APIError) -> APIResponse {
        let (path, accept): (String, String) = (info.path, headers.first("accept") ?? "")
        var form: DocumentRequest.Form = .json
        if path == "/api" || path == "/apis", Self.wantsAggregated(accept) { form = .aggregated }
        if path == "/openapi/v2", accept.hasPrefix(Self.swaggerType) { form = .protobuf }
        // A document that is to be indented goes without what describes its compact bytes.
        let isAsIs: Bool = form != .json || !query.asksForIndentation
        let request = DocumentRequest(path, form: form, acceptsGzip: isAsIs && headers.acceptsGzip)
        guard let found = await document(request, external) else { throw .unknownPath }
        guard info.verb == "get" || info.verb == "head" else { throw .methodNotAllowed() }
        let isKnown = isAsIs && headers.first("if-none-match") == found.etag
        var response = APIResponse(
            status: isKnown ? 304 : 200, contentType: form.rawValue, body: isKnown ? [] : found.body
        )
        let isPinned: Bool = found.urlHash != nil && found.urlHash == query["hash"]
        response.isPaced = found.body.count > Self.finishedBytesMax / 4
        if isAsIs { response.headers.set("etag", found.etag) }
        response.headers.set("vary", "Accept, Accept-Encoding")
        response.headers.set("cache-control", isPinned ? "public, immutable" : "public")
        if found.isGzip, !isKnown { response.headers.set("content-encoding", "gzip") }
        return response
    }

    /// Whether the client's first choice that we know is the aggregated form.
    private static func wantsAggregated(_ accept: String) -> Bool {
        for choice in accept.split(separator: ",") {
            let parts = choice.split(separator: ";").map(trimmed)
            guard parts.first == "application/json" else { continue }
            if parts.contains("as=APIGroupDiscoveryList") {
                if parts.contains("g=apidiscovery.k8s.io"), parts.contains("v=v2") { return true }
                continue
            }
            return false
        }
        return false
    }

    private func document(_ request: DocumentRequest, _ external: AggregatedDiscovery) async
        -> PublishedDocument?
    {
        let source = Source(generation: Kinds.registry.generation, external: external)
        let known: PublishedDocument? = finished.withLock {
            $0.source == source ? $0.documents[request] : nil
        }
        if let known { return known }
        let builder: Builder = request.path.hasPrefix("/openapi/") ? openAPI : discovery
        let made: PublishedDocument? = await offLoop {
            await builder.document(request, with: external)
        }
        guard let made, made.body.count <= Self.finishedBytesMax / 4 else { return made }
        finished.withLock { kept in
            if kept.source != source || kept.byteCount + made.body.count > Self.finishedBytesMax {
                kept = Finished(source: source)
            }
            if kept.documents.updateValue(made, forKey: request) == nil {
                kept.byteCount += made.body.count
            }
        }
        return made
    }
}
