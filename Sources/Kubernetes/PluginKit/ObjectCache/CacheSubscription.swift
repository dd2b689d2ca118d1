public import Objects

public enum CacheUpdate: Sendable {
    /// Replaces all objects of these kinds. They are unordered.
    case snapshot([ResourceKind: [CachedObject]], revision: Int64)
    case events(CacheBatch)
}

/// The state of some kinds and then their changes, for a reader that keeps a view of its own.
/// It survives store failures, and ends when it is released.
public final class CacheSubscription: Sendable {
    /// Signalled when `take` may have something new.
    public let wakeup: Wakeup
    private let cache: ObjectCache
    private let sources: [(feed: Feed, inbox: Inbox)]
    private let abridgement: Abridgement?

    public convenience init(_ cache: ObjectCache, kinds: [ResourceKind], wakeup: Wakeup = Wakeup())
    {
        self.init(cache, kinds: kinds, abridgement: nil, wakeup: wakeup)
    }

    /// The objects that `abridgement` covers come abridged, unless another reader needs them whole.
    package init(
        _ cache: ObjectCache, kinds: [ResourceKind], abridgement: Abridgement?,
        wakeup: Wakeup = Wakeup()
    ) {
        let abridged: [ResourceKind: Abridgement] = Self.covered(kinds, by: abridgement)
        var sources: [(feed: Feed, inbox: Inbox)] = []
        for feed in kinds.map(cache.feed) where !sources.contains(where: { $0.feed === feed }) {
            let inbox = Inbox(of: feed, wakeup: wakeup)
            let wanted: Set<ResourceKind> = Set(kinds.filter { cache.feed($0) === feed })
            feed.withState { state in
                state.subscriptions[inbox] = wanted
                inbox.abridged = abridged
                for kind in wanted { _ = state.request(kind, as: abridged[kind]) }
            }
            sources.append((feed, inbox))
        }
        self.cache = cache
        self.wakeup = wakeup
        self.sources = sources
        self.abridgement = abridgement
    }

    private static func covered(_ kinds: [ResourceKind], by abridgement: Abridgement?)
        -> [ResourceKind: Abridgement]
    {
        var covered: [ResourceKind: Abridgement] = [:]
        for kind in kinds where abridgement?.covers(kind) == true { covered[kind] = abridgement }
        return covered
    }

    deinit {
        for (feed, inbox) in sources {
            feed.withState { state in
                for kind in state.subscriptions.removeValue(forKey: inbox) ?? [] {
                    state.kinds[kind]?.sweepsLeft = 0
                }
                state.dropUnused()
            }
        }
    }

    /// What happened since the previous call. Does not wait.
    public func take() -> [CacheUpdate] {
        sources.compactMap { source -> CacheUpdate? in
            source.feed.withState { $0.poll(subscription: source.inbox) }
        }
    }

    /// Changes the kinds, in a cache with the scope `registry`. Returns the updates that bring a
    /// view of them up to date, or nil if the caller must wait for `wakeup` and call again.
    public func setKinds(_ kinds: [ResourceKind]) -> [CacheUpdate]? {
        guard let (feed, inbox) = sources.first else { return nil }
        let abridged: [ResourceKind: Abridgement] = Self.covered(kinds, by: abridgement)
        return feed.withState { $0.resubscribe(inbox, to: Set(kinds), abridged: abridged) }
    }

    /// From now on, `wakeup` is not signalled for commits that change only other kinds.
    public func ignoreProgress() {
        for (feed, inbox) in sources { feed.withState { _ in inbox.followsRevision = false } }
    }

    /// Undoes `ignoreProgress`.
    public func followProgress() {
        for (feed, inbox) in sources { feed.withState { _ in inbox.followsRevision = true } }
    }

    /// Asks for an update with the store's revision, even if no object changed.
    public func requestProgress() {
        for source in sources { source.feed.requestProgress() }
    }
}
