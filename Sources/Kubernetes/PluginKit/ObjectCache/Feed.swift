import Basics
import Logging
import Objects
import Store

/// Keeps a `FeedState` current with one store watch, for as long as any kind is in use.
final class Feed: Sendable {
    let store: any Store
    let documents: DecodedDocuments
    /// Begun while `withState` holds the lock, which also guards the inboxes and cached kinds.
    let holder: ExclusiveUse = ExclusiveUse()
    private let packers: Locked<[ResourceKind: ObjectPacker]> = Locked([:])
    private let range: KeyRange
    private let namesOnly: [ResourceKind]
    private let limits: ObjectCache.Limits
    private let log: Logger
    private let state: Locked<FeedState>
    private let stream: Locked<(any WatchStream)?> = Locked(nil)
    private let wakeup: Wakeup = Wakeup()

    init(
        store: any Store, range: KeyRange, namesOnly: [ResourceKind], limits: ObjectCache.Limits,
        log: Logger
    ) {
        self.store = store
        self.range = range
        self.namesOnly = namesOnly
        self.limits = limits
        self.log = log
        documents = DecodedDocuments(sweepBytes: limits.sweepBytes)
        state = Locked(FeedState(limits: limits, holder: holder))
    }

    func withState<Value: Sendable>(_ body: @Sendable (inout FeedState) -> Value) -> Value {
        let (value, woken): (Value, [Wakeup]) = state.withLock { state in
            holder.begin()
            defer { holder.end() }
            let value: Value = body(&state)
            // Readers on other cores share this memory, so it is written only when it changes.
            guard state.needsTask || !state.woken.isEmpty else { return (value, []) }
            if state.needsTask { state.woken.append(wakeup) }
            defer { (state.woken, state.needsTask) = ([], false) }
            return (value, state.woken)
        }
        if !woken.isEmpty { WakeBatch.whole { for one in woken { one.signal() } } }
        return value
    }

    /// Returns whether there is a store watch to ask.
    @discardableResult
    func requestProgress() -> Bool {
        let open: (any WatchStream)? = stream.withLock { $0 }
        open?.requestProgress()
        return open != nil
    }

    /// Runs until cancelled. It lists again after every failure, because the store may have been
    /// restored to an earlier revision meanwhile.
    func run() async {
        var pause: Int64 = 10
        var reported: StoreError?
        while !Task.isCancelled {
            if withState({ $0.kinds.isEmpty }) {
                packers.withLock { $0 = [:] }
                await wakeup.wait()
                continue
            }
            let started: MonotonicTime = .now()
            do throws(StoreError) {
                try await follow()
                withState { $0.interrupt(nil) }
            } catch {
                // Readers learn only of failures to list: a broken watch is repaired at once.
                withState { $0.interrupt($0.isLive || error.code == .compacted ? nil : error) }
                if started.advanced(milliseconds: 30_000) < .now() { (pause, reported) = (10, nil) }
                if error != reported, !Task.isCancelled {
                    log.warning("cache: listing \(range.start.readable) again: \(error)")
                }
                reported = error
                try? await Task.sleep(for: .milliseconds(pause))
                pause = min(pause * 2, 500)
            }
        }
    }

    private func follow() async throws(StoreError) {
        var large = LargeObjects()
        var revision: Int64 = try await load(withState { Array($0.kinds.keys) }, at: 0, &large)
        guard revision > 0 else { return }
        let watch: any WatchStream = store.watch(WatchRequest(range, startRevision: revision + 1))
        stream.withLock { $0 = watch }
        defer {
            stream.withLock { $0 = nil }
            watch.cancel()
        }
        let answer: Locked<Result<WatchBatch, StoreError>?> = Locked(nil)
        let deliver: @Sendable (Result<WatchBatch, StoreError>) -> Void = { [wakeup] result in
            answer.withLock { $0 = result }
            wakeup.signal()
        }
        watch.next(bytesMax: 1 << 20, deliver)
        var nextSweep: MonotonicTime = .now().advanced(milliseconds: limits.sweepMilliseconds)
        while !Task.isCancelled, withState({ !$0.kinds.isEmpty }) {
            let missing: [ResourceKind] = withState { $0.missing }
            if !missing.isEmpty { _ = try await load(missing, at: revision, &large) }
            if let result: Result<WatchBatch, StoreError> = answer.withLock({ $0.take() }) {
                let batch: WatchBatch = try result.get()
                apply(batch, &large)
                revision = max(revision, batch.revision)
                watch.next(bytesMax: 1 << 20, deliver)
            }
            if nextSweep <= .now() {
                sweep()
                nextSweep = .now().advanced(milliseconds: limits.sweepMilliseconds)
            }
            await wakeup.wait(until: nextSweep)
        }
    }

    /// Lists the kinds at one revision (0 for the newest), and returns it.
    private func load(_ kinds: [ResourceKind], at pinned: Int64, _ large: inout LargeObjects)
        async throws(StoreError) -> Int64
    {
        var revision: Int64 = pinned
        var tables: [ResourceKind: ObjectTable] = [:]
        var abridged: [ResourceKind: Abridgement] = [:]
        var omitting: Set<ResourceKind> = []
        for kind in kinds {
            let (known, abridgement): (ObjectTable?, Abridgement?) = withState {
                ($0.kinds[kind]?.table, $0.kinds[kind]?.abridgement)
            }
            let omitsData: Bool = mayOmitData(of: kind)
            let (unread, ranges): ([CachedObject], [KeyRange]) =
                omitsData ? large.split(kind) : ([], [kind.prefix()])
            var table = ObjectTable()
            for object in unread { table.replace(object.key, with: object) }
            for range in ranges {
                var request = RangeRequest(range, revision: revision)
                request.keysOnly = namesOnly.contains(kind)
                request.isSerializable = revision > 0 && store.newestRevision != nil
                var pages = RangePages(request)
                while let page: RangeResponse = try await pages.next(from: store) {
                    if revision == 0 { revision = page.revision }
                    for keyValue in page.keyValues {
                        var object: CachedObject? = known?[keyValue.key]
                        if object?.keyValue != keyValue {
                            object = pack(keyValue, kind, previous: object, abridgement)
                        }
                        if omitsData, let lean: CachedObject = object?.withoutData {
                            large.replace(keyValue.key, with: lean)
                            object = lean
                        }
                        table.replace(keyValue.key, with: object)
                    }
                }
            }
            (tables[kind], abridged[kind]) = (table, abridgement)
            if omitsData, table.omitsData { omitting.insert(kind) }
        }
        withState { [tables, abridged, omitting, revision] state in
            // A kind that has got a reader of whole objects meanwhile stays missing.
            let valid: [ResourceKind: ObjectTable] = tables.filter { kind, _ in
                let cached: CachedKind? = state.kinds[kind]
                return cached?.abridgement === abridged[kind]
                    && !(cached?.keepsData == true && omitting.contains(kind))
            }
            state.install(valid, at: revision)
        }
        return revision
    }

    /// Only a local store is quick enough to read large values from for each list.
    private func mayOmitData(of kind: ResourceKind) -> Bool {
        OmittedData.kinds.contains(kind) && !namesOnly.contains(kind)
            && store.newestRevision != nil && withState { $0.kinds[kind]?.keepsData != true }
    }

    private func apply(_ batch: WatchBatch, _ large: inout LargeObjects) {
        var events: [CacheEvent] = []
        var withoutData: [CachedObject: CachedObject] = [:]
        for event in batch.events {
            let decoded: CacheEvent? = decode(event)
            var lean: CachedObject?
            if let kind = LargeObjects.kind(of: event.keyValue), mayOmitData(of: kind) {
                let whole: CachedObject = decoded?.new ?? CachedObject(event.keyValue, kind: kind)
                lean = whole.withoutData
                if decoded != nil { withoutData[whole] = lean }
            }
            large.replace(event.keyValue.key, with: lean)
            if let decoded { events.append(decoded) }
        }
        withState { [events, withoutData] in
            $0.apply(CacheBatch(events: events, revision: batch.revision), withoutData: withoutData)
        }
    }

    /// Nil unless its kind is requested.
    private func decode(_ event: Event) -> CacheEvent? {
        let key: Bytes = event.keyValue.key
        let found: (ResourceKind, CachedObject?, Abridgement?)? = state.withLock { state in
            guard let kind: ResourceKind = state.kind(of: key) else { return nil }
            let cached: CachedKind? = state.kinds[kind]
            return (kind, cached?.table[key], cached?.abridgement)
        }
        guard let (kind, previous, abridgement) = found else { return nil }
        let new: CachedObject? =
            event.kind == .put ? pack(event.keyValue, kind, previous: previous, abridgement) : nil
        return CacheEvent(kind: kind, key: key, revision: event.keyValue.modRevision, new: new)
    }

    private func pack(
        _ keyValue: KeyValue, _ kind: ResourceKind, previous: CachedObject?,
        _ abridgement: Abridgement?
    ) -> CachedObject {
        packers.withLock { packers in
            CachedObject(
                keyValue, kind: kind, nameOnly: namesOnly.contains(kind), previous: previous,
                abridgement: abridgement, &packers[kind, default: newPacker])
        }
    }

    private var newPacker: ObjectPacker {
        ObjectPacker(threshold: limits.packingThreshold, documents: documents)
    }

    private func sweep() {
        let kinds: Set<ResourceKind> = withState { state in
            for cached in state.kinds.values { cached.sweepsLeft = max(0, cached.sweepsLeft - 1) }
            state.dropUnused()
            return Set(state.kinds.keys)
        }
        packers.withLock { packers in packers = packers.filter { kinds.contains($0.key) } }
        documents.sweep()
        ObjectPacker.sweep()
        // Keeps the revision ahead of compaction while no object changes.
        requestProgress()
    }
}
