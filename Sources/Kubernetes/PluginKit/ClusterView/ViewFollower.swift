public import ObjectCache
public import Objects

/// Keeps a view of some kinds current, without leadership. It reconnects by itself.
public struct ViewFollower: Sendable {
    private let cache: ObjectCache
    private let kinds: [ResourceKind]
    private let indexes: [ResourceKind: [ObjectIndex]]

    public init(
        cache: ObjectCache, kinds: [ResourceKind], indexes: [ResourceKind: [ObjectIndex]] = [:]
    ) {
        self.cache = cache
        self.kinds = kinds
        self.indexes = indexes
    }

    /// Calls `body` once the view is filled and then after changes, until the task is cancelled.
    /// Changes that happen during a call arrive together in the next. Keeping the view beyond a
    /// call makes the next change copy its tables.
    public func run(_ body: (ClusterView, [Change]) async -> Void) async {
        await run(wakeup: Wakeup(), generation: { 0 }, body)
    }

    /// Also calls `body` if `generation` has changed when `wakeup` is signalled.
    package func run(
        wakeup: Wakeup, generation: () -> Int, _ body: (ClusterView, [Change]) async -> Void
    ) async {
        let subscription = CacheSubscription(cache, kinds: kinds, wakeup: wakeup)
        var seen: Int = generation()
        var view = ClusterView(kinds: kinds)
        view.register(indexes)
        var missing: Set<ResourceKind> = Set(kinds)
        var isFilled: Bool = false
        while !Task.isCancelled {
            var changes: [Change] = []
            for update in subscription.take() {
                if case .snapshot(let listed, _) = update { missing.subtract(listed.keys) }
                let applied: [EntryChange] = view.follow(update)
                if isFilled { changes += applied.compactMap(\.decoded) }
            }
            if !isFilled, missing.isEmpty {
                isFilled = true
                changes = kinds.flatMap { view.all($0) }.map { Change(old: nil, new: $0) }
                await body(view, changes)
            } else if isFilled, !changes.isEmpty || generation() != seen {
                seen = generation()
                await body(view, changes)
            } else {
                await subscription.wakeup.wait()
            }
        }
    }
}
