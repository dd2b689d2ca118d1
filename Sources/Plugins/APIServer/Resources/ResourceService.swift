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
    let listedItems: ListedItems = ListedItems()

    init(
        store: any Store, cache: ObjectCache, allocator: ServiceAllocator, pipeline: WritePipeline,
        access: AccessControl, dynamicAdmission: DynamicAdmission, metrics: Metrics,
        tunnels: AgentTunnels
    ) {
        self.store = store
        self.cache = cache
        self.allocator = allocator
        self.pipeline = pipeline
        self.access = access
        self.dynamicAdmission = dynamicAdmission
        self.metrics = metrics
        self.tunnels = tunnels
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
        return try await StoredItem.presented([StoredItem(kind: kind, keyValue: keyValue)]).first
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

    func handle(_ context: RequestContext, _ writer: HTTPResponseWriter) async throws(APIError)
        -> APIResponse?
    {
        let info = context.info
        // As upstream, the old watch paths have no subresources, and a name needs its namespace.
        let lacksNamespace: Bool = context.kind.isNamespaced && info.namespace.isEmpty
        if info.hasWatchPrefix, !info.subresource.isEmpty || lacksNamespace && !info.name.isEmpty {
            throw .unknownPath
        }
        if let part = info.connection {
            try await connect(part, context, writer)
            return nil
        }
        if !info.subresource.isEmpty { return try await subresource(context, writer) }
        let needsName = info.verb == "update" || info.verb == "patch"
        guard context.kind.verbs.contains(info.verb), !(needsName && info.name.isEmpty),
            !(info.verb == "create" && !info.name.isEmpty)
        else { throw .methodNotAllowed() }
        try checkNamespaceInPath(context)
        if context.kind == .binding { return try await bind(context) }
        if context.kind == .componentStatus { return try await componentStatuses(context) }
        if AccessControl.reviewKinds.contains(context.kind) { return try await review(context) }
        guard context.kind.isStored else { throw .methodNotAllowed() }
        switch info.verb {
        case "get": return try await get(context)
        case "list": return try await list(context)
        case "watch":
            try await watch(context, writer)
            return nil
        case "create": return try await create(context)
        case "update": return try await update(context)
        case "patch": return try await patch(context)
        case "delete": return try await delete(context)
        case "deletecollection": return try await deleteCollection(context)
        default: throw .methodNotAllowed()
        }
    }

    /// A namespaced object has a path in its namespace only; collections can be read across all.
    private func checkNamespaceInPath(_ context: RequestContext) throws(APIError) {
        let info = context.info
        if context.kind == .namespace, info.namespace == info.name { return }
        if context.kind.isNamespaced {
            if info.namespace.isEmpty, info.verb != "list", info.verb != "watch" {
                throw info.name.isEmpty ? .methodNotAllowed() : .unknownPath
            }
        } else if !info.namespace.isEmpty {
            throw .unknownPath
        }
    }

    private func subresource(_ context: RequestContext, _ writer: HTTPResponseWriter)
        async throws(APIError) -> APIResponse?
    {
        let info = context.info
        guard let subresource = Subresource(rawValue: info.subresource),
            context.kind.hasSubresource(subresource)
        else { throw .unknownPath }
        try checkNamespaceInPath(context)
        guard Discovery.verbs(of: subresource).contains(info.verb) else {
            throw .methodNotAllowed()
        }
        switch (subresource, info.verb) {
        case (.scale, _): return try await scale(context)
        case (.token, _): return try await issueToken(context)
        case (.binding, _): return try await bind(context)
        case (.eviction, _): return try await evict(context)
        case (.log, _): return try await log(context, writer)
        case (_, "get"): return try await get(context)
        case (_, "update"): return try await update(context, subresource: subresource)
        case (_, "patch"): return try await patch(context, subresource: subresource)
        default: throw .methodNotAllowed()
        }
    }
}
