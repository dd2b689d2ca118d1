package import Basics
import Kinds
public import ObjectCache
public import Objects
public import Store

/// The state that the writes of one commit share: what they read, and the quota they use.
public final class AdmissionSession {
    package struct Listing: Sequence, IteratorProtocol {
        fileprivate var stored: ArraySlice<CachedObject>
        fileprivate var staged: ArraySlice<Object>

        package mutating func next() -> Object? {
            while let entry: CachedObject = stored.popFirst() {
                if let object: Object = entry.object { return object }
            }
            return staged.popFirst()
        }
    }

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
    /// The same objects in the order in which they were staged, for a plugin that indexes them.
    package private(set) var stagedInOrder: [Object] = []
    /// By key, webhook and policy configurations that apply in place of the stored ones; nil
    /// stands for none. Set it before the first write.
    package var admissionOverrides: [Bytes: Object?] = [:]
    /// By namespace, the stored objects that this commit removes or, with `rest`, cuts down.
    package private(set) var released: [String: [(old: Object, rest: Object?)]] = [:]
    /// The UIDs of those that it removes.
    private(set) var removed: Set<String> = []
    private var memos: [ObjectIdentifier: AnyObject] = [:]
    /// The latest result of `settings` for each kind.
    private var recent: [(kind: ResourceKind, namespace: String?, name: String?, found: [Object])] =
        []

    public init(cache: ObjectCache, freshness: ObjectCache.Freshness) {
        self.cache = cache
        self.freshness = freshness
        isConfirmed = freshness == .current
    }

    /// Lets every write use the quota, addresses and ports that `old` has beyond `rest`, in
    /// whatever order they come. Call it before the first write; one of them must be that of `old`.
    package func release(_ old: Object, keeping rest: Object? = nil) {
        released[old.namespace, default: []].append((old, rest))
        if rest == nil { removed.insert(old.uid) }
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
        Array(try await listing(kind, namespace: namespace))
    }

    /// The same, decoded one at a time: a namespace's documents may not fit in memory together.
    package func listing(
        _ kind: ResourceKind, namespace: String?
    ) async throws(APIError) -> Listing {
        var stored: [CachedObject] = try await cachedList(kind, namespace: namespace).objects
        // Only these two kinds are hidden once removed, because they would reject the other writes.
        // A policy must still see a parameter that is being removed.
        if !removed.isEmpty, kind == .limitRange || kind == .priorityClass {
            stored.removeAll { removed.contains($0.uid) }
        }
        var added: [Object] = []
        if let own: [Bytes: Object] = staged[kind] {
            stored.removeAll { own[$0.key] != nil }
            added = own.values.filter { namespace == nil || $0.namespace == namespace }
            added.sort { $0.name < $1.name }
        }
        return Listing(stored: stored[...], staged: added[...])
    }

    /// The objects that configure a plugin: all of them, or the one with a name. The writes of a
    /// batch mostly ask for the same ones, so the result is kept.
    package func settings(
        _ kind: ResourceKind, namespace: String? = nil, name: String? = nil
    ) async throws(APIError) -> [Object] {
        if let index: Int = recent.firstIndex(where: { $0.kind === kind }) {
            if recent[index].namespace == namespace, recent[index].name == name {
                return recent[index].found
            }
            recent.remove(at: index)
        }
        let found: [Object]
        if let name {
            found =
                try await object(kind, namespace: namespace ?? "", name: name).map { [$0] } ?? []
        } else {
            found = try await list(kind, namespace: namespace)
        }
        recent.reserveCapacity(4)
        recent.append((kind, namespace, name, found))
        return found
    }

    public func stagedObjects(_ kind: ResourceKind) -> [Object] {
        staged[kind].map { Array($0.values) } ?? []
    }

    /// The session's one value of a type, for a plugin to keep what it derives between writes.
    package func memo<Value: AnyObject>(_ make: () -> Value) -> Value {
        if let known = memos[ObjectIdentifier(Value.self)] as? Value { return known }
        let value: Value = make()
        memos[ObjectIdentifier(Value.self)] = value
        return value
    }

    func stage(_ object: Object) async throws(APIError) {
        recent = []
        staged[object.kind, default: [:]][object.key] = object
        stagedInOrder.append(object)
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
        var request = CommitRequest(mutations: [])
        request.guards.reserveCapacity(2 * writes.count + ledgers.count)
        request.mutations.reserveCapacity(writes.count)
        var shared: CommitRequest.Guard?
        for write in writes {
            // Neighbours usually end with the same guard, that of their namespace.
            for one in write.guards where one != shared { request.guards.append(one) }
            shared = write.guards.last
        }
        if ledgers.count == 1 {
            ledgers.first?.value.write(to: &request)
        } else {
            for namespace in ledgers.keys.sorted() { ledgers[namespace]?.write(to: &request) }
        }
        for write in writes {
            if let mutation = write.mutation { request.mutations.append(mutation) }
        }
        let guards: [CommitRequest.Guard] = request.guards
        if guards.count <= 4, guards.indices.allSatisfy({ !guards[..<$0].contains(guards[$0]) }) {
            return request
        }
        var seen: Set<CommitRequest.Guard> = Set(minimumCapacity: guards.count)
        request.guards = guards.filter { seen.insert($0).inserted }
        return request
    }
}
