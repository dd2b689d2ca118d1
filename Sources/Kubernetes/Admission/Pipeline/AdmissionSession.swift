import Basics
public import Keyspace
import Kinds
public import ObjectCache
public import Objects

/// The state that the writes of one commit share: what they read, and the quota they use.
public final class AdmissionSession {
    public static let needsWebhook: APIError = .serviceUnavailable("the write needs a webhook")

    /// If false, a write that a webhook matches throws `needsWebhook` instead of waiting for it.
    public var callsWebhooks: Bool = true
    /// Such a rejection is not checked again with fresher reads.
    public var isDeniedByWebhook: Bool = false
    public let cache: ObjectCache
    /// For the client.
    public var warnings: [String] = []
    /// Applies to the first read, which brings the whole cache up to date.
    private var freshness: ObjectCache.Freshness
    /// Whether reads include every completed write, as they do in a second attempt.
    let isConfirmed: Bool
    private(set) var hasRead = false
    /// By namespace.
    var ledgers: [String: QuotaLedger] = [:]
    /// What this commit will write, by key. Reads see it in place of what is stored.
    private var staged: [ResourceKind: [Bytes: Object]] = [:]

    public init(cache: ObjectCache, freshness: ObjectCache.Freshness) {
        self.cache = cache
        self.freshness = freshness
        isConfirmed = freshness == .current
    }

    public func object(
        _ kind: ResourceKind, namespace: String = "", name: String
    ) async throws(APIError) -> Object? {
        if let own = staged[kind]?[kind.key(namespace: namespace, name: name)] { return own }
        do {
            return try await cache.object(kind, namespace: namespace, name: name, read())?.object
        } catch {
            throw APIError(error)
        }
    }

    /// The objects of one namespace or, for nil, of all.
    public func list(
        _ kind: ResourceKind, namespace: String? = nil
    ) async throws(APIError) -> [Object] {
        let stored: [Object] =
            try await cachedList(kind, namespace: namespace).objects.compactMap { $0.object }
        guard let own: [Bytes: Object] = staged[kind] else { return stored }
        let added: [Object] = own.values.filter { namespace == nil || $0.namespace == namespace }
        return stored.filter { own[$0.key] == nil } + added.sorted { $0.name < $1.name }
    }

    public func stagedObjects(_ kind: ResourceKind) -> [Object] {
        staged[kind].map { Array($0.values) } ?? []
    }

    func stage(_ object: Object) async throws(APIError) {
        staged[object.kind, default: [:]][object.key] = object
        if object.kind == .resourceQuota { try await QuotaLedger.adopt(object, self) }
    }

    func cachedList(_ kind: ResourceKind, namespace: String?) async throws(APIError) -> CachedList {
        do {
            return try await cache.list(ObjectSelector(kind, namespace: namespace), read())
        } catch {
            throw APIError(error)
        }
    }

    private func read() -> ObjectCache.Freshness {
        defer { freshness = .cached }
        hasRead = true
        return freshness
    }

    /// The commit of writes that were admitted in this session. Quota charges come first, so that
    /// a store that commits in parts never holds an object that was not charged.
    public func commit(_ writes: [AdmittedWrite]) -> CommitRequest {
        var request = CommitRequest(guards: writes.flatMap(\.guards), mutations: [])
        for namespace in ledgers.keys.sorted() { ledgers[namespace]?.write(to: &request) }
        request.mutations += writes.compactMap(\.mutation)
        var seen: Set<CommitRequest.Guard> = []
        request.guards = request.guards.filter { seen.insert($0).inserted }
        return request
    }
}
