import Basics
import Objects
import Store

/// The cached kinds of one store watch, all at one revision. It does no IO.
struct FeedState: Sendable {
    let limits: ObjectCache.Limits
    var kinds: KindMap = KindMap()
    /// The kinds that are requested and not listed yet.
    private(set) var missing: [ResourceKind] = []
    var subscriptions: [Inbox: Set<ResourceKind>] = [:]
    private(set) var revision: Int64 = 0
    /// False while the store watch is broken. The tables then keep their last state.
    private(set) var isLive: Bool = false
    private(set) var failures: (count: Int, last: StoreError) = (0, .stopped)
    /// Readers to wake on any progress or failure.
    var waiters: [ObjectIdentifier: Wakeup] = [:]
    /// To signal once the lock is released.
    var woken: [Wakeup] = []
    /// The set of kinds changed, which the feed's task must learn.
    var needsTask: Bool = false
    /// The feed is given all objects, so a kind that it does not hold has none.
    var isDriven: Bool = false
    private var version: UInt64 = 0
    /// A definition that is recreated with another scope gives a prefix a second kind.
    private var prefixes: [BytesKey: [ResourceKind]] = [:]
    private let holder: ExclusiveUse

    init(limits: ObjectCache.Limits, holder: ExclusiveUse) {
        self.holder = holder
        self.limits = limits
    }

    /// Requests the kind, and keeps it for a while.
    mutating func use(
        _ kind: ResourceKind, as abridgement: Abridgement? = nil, needsData: Bool = true
    ) -> CachedKind {
        let cached: CachedKind = request(kind, as: abridgement, needsData: needsData)
        // Other cores read this memory, so it is written only when it changes.
        if cached.sweepsLeft != limits.idleSweeps { cached.sweepsLeft = limits.idleSweeps }
        return cached
    }

    /// Every reader gets its table here, and so never one that is abridged or omits data against
    /// its wish.
    mutating func request(
        _ kind: ResourceKind, as abridgement: Abridgement?, needsData: Bool = true
    ) -> CachedKind {
        if let known: CachedKind = kinds[kind] {
            if known.abridgement != nil, known.abridgement !== abridgement {
                reload(kind, known, as: nil)
            }
            if needsData, !known.keepsData {
                known.keepsData = true
                if known.table.omitsData { reload(kind, known, as: nil) }
            }
            return known
        }
        let cached = CachedKind(holder: holder)
        cached.keepsData = needsData
        kinds[kind] = cached
        if isDriven {
            (cached.isLoaded, cached.version) = (true, max(1, version))
            return cached
        }
        cached.abridgement = abridgement
        missing.append(kind)
        prefixes[BytesKey(kind.prefix().start), default: []].append(kind)
        needsTask = true
        return cached
    }

    /// Lists a kind again. Its watches continue from the store, and subscriptions from a snapshot.
    private mutating func reload(
        _ kind: ResourceKind, _ cached: CachedKind, as abridgement: Abridgement?
    ) {
        (cached.abridgement, cached.table) = (abridgement, ObjectTable())
        (cached.isLoaded, cached.version) = (false, 0)
        if !missing.contains(kind) { missing.append(kind) }
        needsTask = true
        detachWatches(of: cached)
        for (inbox, wanted) in subscriptions where wanted.contains(kind) {
            inbox.isAttached = false
            _ = inbox.take()
        }
    }

    private mutating func detachWatches(of cached: CachedKind) {
        for inbox in cached.inboxes {
            cached.detach(inbox, at: revision)
            woken.append(inbox.wakeup)
        }
    }

    /// The sum of the kinds' versions; nil until all are loaded.
    mutating func version(of wanted: [ResourceKind]) -> UInt64? {
        var sum: UInt64 = 0
        for kind in wanted {
            let one: UInt64 = use(kind, needsData: false).version
            guard one > 0 else { return nil }
            sum &+= one
        }
        return sum
    }

    /// The requested kind whose prefix the key has.
    func kind(of key: Bytes) -> ResourceKind? {
        for end in key.indices.dropFirst("/registry/".utf8.count)
        where key[end] == UInt8(ascii: "/") {
            guard let found: [ResourceKind] = prefixes[BytesKey(Bytes(key[...end]))] else {
                continue
            }
            if found.count == 1 { return found[0] }
            return found.first { $0.isNamespaced == key[(end + 1)...].contains(UInt8(ascii: "/")) }
        }
        return nil
    }

    /// Drops the kinds that nobody reads, and abridges those that nobody reads whole any more.
    mutating func dropUnused() {
        if isDriven { return }
        for (kind, cached) in kinds.all where cached.sweepsLeft == 0 && cached.watches.isEmpty {
            let wishes: [Abridgement?] = subscriptions.filter { $0.value.contains(kind) }
                .map { $0.key.abridged[kind] }
            if let wish: Abridgement? = wishes.first {
                if wish != nil, cached.abridgement == nil, wishes.allSatisfy({ $0 === wish }) {
                    reload(kind, cached, as: wish)
                }
                continue
            }
            kinds[kind] = nil
            missing.removeAll { $0 == kind }
            let prefix = BytesKey(kind.prefix().start)
            prefixes[prefix]?.removeAll { $0 == kind }
            if prefixes[prefix]?.isEmpty == true { prefixes[prefix] = nil }
            needsTask = true
        }
    }

    mutating func install(_ tables: [ResourceKind: ObjectTable], at listed: Int64) {
        version += 1
        for (kind, table) in tables {
            guard let cached: CachedKind = kinds[kind] else { continue }
            cached.table = table
            cached.isLoaded = true
            cached.lastChange = listed
            cached.confirmed = 0
            cached.changedKeys = nil
            cached.version = version
        }
        missing.removeAll { tables[$0] != nil }
        revision = listed
        isLive = true
        woken += waiters.values
        woken += subscriptions.keys.map(\.wakeup)
    }

    /// Applies whole commits. An inbox that is full takes none of their events.
    /// `withoutData` has what a table may keep in place of a new object, which watches get whole.
    mutating func apply(_ batch: CacheBatch, withoutData: [CachedObject: CachedObject] = [:]) {
        version += 1
        for inbox in subscriptions.keys where inbox.byteCount > limits.subscriptionBytes {
            inbox.isAttached = false
            _ = inbox.take()
        }
        for var event in batch.events {
            guard let cached: CachedKind = kinds[event.kind], cached.isLoaded else { continue }
            let kept: CachedObject? = event.new.map {
                cached.keepsData ? $0 : withoutData[$0] ?? $0
            }
            event.old = cached.table.replace(event.key, with: kept)
            cached.changedKeys?.note(event.key, at: version)
            cached.lastChange = event.revision
            cached.version = version
            let watches: [Inbox] = cached.inboxes(for: event)
            var watched: CacheEvent = event
            watched.isShared = watches.count > 1
            for inbox in watches where event.revision > inbox.position {
                if inbox.events.isEmpty { woken.append(inbox.wakeup) }
                let isFirst: Bool = (inbox.events.last?.revision ?? 0) <= revision
                if isFirst, inbox.byteCount > limits.watchBytes {
                    cached.detach(inbox, at: revision)
                } else {
                    inbox.append(watched, bytes: event.byteCount)
                }
            }
            for (inbox, wanted) in subscriptions
            where inbox.isAttached && wanted.contains(event.kind) {
                var shown: CacheEvent = event
                if isDriven { shown.new = event.new?.abridged(by: inbox.abridged[event.kind]) }
                inbox.append(shown, bytes: event.heldBytes)
            }
        }
        revision = max(revision, batch.revision)
        woken += waiters.values
        for inbox in subscriptions.keys
        where inbox.followsRevision || !inbox.isAttached || !inbox.events.isEmpty {
            woken.append(inbox.wakeup)
        }
    }

    /// The store watch ended. Watches fall back to the store; subscriptions await a new list.
    mutating func interrupt(_ error: StoreError?) {
        isLive = false
        if let error { failures = (failures.count + 1, error) }
        for cached in kinds.values { detachWatches(of: cached) }
        for inbox in subscriptions.keys {
            inbox.isAttached = false
            _ = inbox.take()
        }
        woken += waiters.values
    }

    /// What is queued for a watch, or nil if it has to read from the store.
    mutating func poll(watch inbox: Inbox, _ kind: ResourceKind, needsData: Bool) -> CacheBatch? {
        let cached: CachedKind = use(kind, needsData: needsData)
        if !inbox.isAttached, isLive, cached.isLoaded, inbox.position >= cached.lastChange {
            cached.attach(inbox)
        }
        if inbox.isAttached { inbox.position = max(inbox.position, revision) }
        return inbox.isAttached || !inbox.events.isEmpty ? inbox.take() : nil
    }

    /// Changes a subscription's kinds. Returns its queued events followed by a snapshot of the
    /// added kinds at the same revision, or nil while those are loading.
    mutating func resubscribe(
        _ inbox: Inbox, to wanted: Set<ResourceKind>, abridged: [ResourceKind: Abridgement]
    ) -> [CacheUpdate]? {
        var added: Set<ResourceKind> = wanted.subtracting(subscriptions[inbox] ?? [])
        added.formUnion(inbox.abridged.keys.filter { abridged[$0] == nil && wanted.contains($0) })
        var objects: [ResourceKind: [CachedObject]] = [:]
        for kind in added {
            let cached: CachedKind = use(kind, as: abridged[kind])
            if cached.isLoaded { objects[kind] = snapshot(of: cached, as: abridged[kind]) }
        }
        guard isLive, inbox.isAttached, objects.count == added.count else { return nil }
        subscriptions[inbox] = wanted
        inbox.abridged = abridged
        inbox.position = revision
        return [.events(inbox.take()), .snapshot(objects, revision: revision)]
    }

    /// A driven feed holds whole objects. Its subscribers still see what they would in production.
    private func snapshot(of cached: CachedKind, as abridgement: Abridgement?) -> [CachedObject] {
        isDriven ? cached.table.objects.map { $0.abridged(by: abridgement) } : cached.table.objects
    }

    func poll(subscription inbox: Inbox) -> CacheUpdate? {
        guard isLive, let wanted: Set<ResourceKind> = subscriptions[inbox] else { return nil }
        if inbox.isAttached {
            guard inbox.position < revision || !inbox.events.isEmpty else { return nil }
            inbox.position = revision
            return .events(inbox.take())
        }
        var objects: [ResourceKind: [CachedObject]] = [:]
        for kind in wanted {
            guard let cached: CachedKind = kinds[kind], cached.isLoaded else { return nil }
            objects[kind] = snapshot(of: cached, as: inbox.abridged[kind])
        }
        inbox.isAttached = true
        inbox.position = revision
        return .snapshot(objects, revision: revision)
    }
}
