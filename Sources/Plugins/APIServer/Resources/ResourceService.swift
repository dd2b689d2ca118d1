import Admission
import Basics
import Documents
import DynamicAdmission
import HTTP
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import RBAC
import Store

/// REST over the store, one way for all kinds: the verbs stand in the extensions.
final class ResourceService: Sendable {
    let store: any Store
    let cache: ObjectCache
    let allocator: ServiceAllocator
    let pipeline: WritePipeline
    let access: AccessControl
    let dynamicAdmission: DynamicAdmission
    let metrics: Metrics
    let tunnels: AgentTunnels
    let representations: RepresentationCache

    init(
        store: any Store, cache: ObjectCache, allocator: ServiceAllocator, pipeline: WritePipeline,
        access: AccessControl, dynamicAdmission: DynamicAdmission, metrics: Metrics,
        tunnels: AgentTunnels, representations: RepresentationCache
    ) {
        self.store = store
        self.cache = cache
        self.allocator = allocator
        self.pipeline = pipeline
        self.access = access
        self.dynamicAdmission = dynamicAdmission
        self.metrics = metrics
        self.tunnels = tunnels
        self.representations = representations
    }

    /// Tries of a write that loses against other writers before the client is told.
    static let attemptsMax = 64
    static let ownWrite: WriteOptions = .apiServer

    // MARK: - The store, with the API's errors

    func range(_ request: RangeRequest) async throws(APIError) -> RangeResponse {
        do {
            return try await store.range(request)
        } catch {
            throw APIError(error)
        }
    }

    func commit(_ request: CommitRequest) async throws(APIError) -> CommitResponse {
        do {
            return try await store.commit(request)
        } catch {
            var failure = APIError(error)
            // It may have taken effect: clients must not try again by themselves.
            if error.code == .unavailable || error.code == .timeout { failure.details = nil }
            throw failure
        }
    }

    /// The stored object, nil when there is none.
    func read(
        _ kind: ResourceKind, namespace: String, name: String, isSerializable: Bool = false
    ) async throws(APIError) -> StoredItem? {
        var request = RangeRequest(.key(kind.key(namespace: namespace, name: name)))
        request.isSerializable = isSerializable
        guard let keyValue = try await range(request).keyValues.first else { return nil }
        let representer = Representer(kind, as: .json, cache: representations, for: .get)
        return try await representer.presented([ReadItem(keyValue)]).first?.stored(as: kind)
    }

    func readExisting(
        _ kind: ResourceKind, namespace: String, name: String
    ) async throws(APIError) -> StoredItem {
        guard let item = try await read(kind, namespace: namespace, name: name) else {
            throw .notFound(kind, name)
        }
        return item
    }

    // MARK: - Verbs

    /// Serves a request that `ResourceTarget` has accepted, unless it only reads an object.
    /// A stream has a writer.
    func handle(_ context: RequestContext, _ writer: HTTPResponseWriter?) async throws(APIError)
        -> APIResponse?
    {
        let info = context.info
        if let writer { return try await stream(context, writer) }
        if !info.subresource.isEmpty { return try await subresource(context) }
        if context.kind == .binding { return try await bind(context) }
        if context.kind == .componentStatus { return try await componentStatuses(context) }
        if AccessControl.reviewKinds.contains(context.kind) { return try await review(context) }
        guard context.kind.isStored else { throw .methodNotAllowed() }
        switch info.verb {
        case "list": return try await list(context)
        case "create": return try await create(context)
        case "update": return try await update(context)
        case "patch": return try await patch(context)
        case "delete": return try await delete(context)
        case "deletecollection": return try await deleteCollection(context)
        default: throw .methodNotAllowed()
        }
    }

    private func stream(_ context: RequestContext, _ writer: HTTPResponseWriter)
        async throws(APIError) -> APIResponse?
    {
        if context.info.subresource == "log" { return try await log(context, writer) }
        if let part = context.info.connection {
            try await connect(part, context, writer)
        } else {
            guard context.kind.isStored, context.info.subresource.isEmpty else {
                throw .methodNotAllowed()
            }
            try await watch(context, writer)
        }
        return nil
    }

    private func subresource(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let info = context.info
        guard let subresource = Subresource(rawValue: info.subresource) else { throw .unknownPath }
        switch (subresource, info.verb) {
        case (.scale, _): return try await scale(context)
        case (.token, _): return try await issueToken(context)
        case (.binding, _): return try await bind(context)
        case (.eviction, _): return try await evict(context)
        case (_, "update"): return try await update(context, subresource: subresource)
        case (_, "patch"): return try await patch(context, subresource: subresource)
        default: throw .methodNotAllowed()
        }
    }
}
