import Basics
import Documents
import Identity
import Journal
import Kinds
import Objects
import Pipeline
import Rewinding
import Store

/// The retained revisions of the store, as one request sees them. It does not authorize.
struct Past: Sendable {
    /// The reason of the error for a value that cannot be decoded. Its message names the key.
    static let unreadable: String = "StorageReadError"
    private static let largeEntryBytesMax: Int = 4 << 20
    /// etcd allows 128 operations in a transaction.
    private static let keysPerRead: Int = 100

    let store: any Store
    /// Without it, a search of the history reads that of the whole cluster.
    let index: HistoryIndex?
    private(set) var oldest: Int64 = 1
    private(set) var newest: Int64 = 0
    /// Whether revisions before `oldest` are retained but hidden.
    private(set) var isNarrowed: Bool = false
    /// By revision. Each object of a large commit asks for its entry, which is as large.
    private let largeEntries: Locked<(all: [Int64: JournalEntry], bytes: Int)> = Locked(([:], 0))

    init(_ store: any Store, index: HistoryIndex? = nil) async throws(APIError) {
        (self.store, self.index) = (store, index)
        var probe = RangeRequest(.key(JournalEntry.key))
        probe.countOnly = true
        newest = try await range(probe).revision
        // etcd does not report its compaction revision.
        var high: Int64 = newest
        while oldest < high {
            probe.revision = oldest + (high - oldest) / 2
            do {
                _ = try await range(probe)
                high = probe.revision
            } catch {
                guard error.code == 410 else { throw error }
                oldest = probe.revision + 1
            }
        }
    }

    /// Leaves out the time before the namespace that now has this name.
    func narrowed(to namespace: String) async throws(APIError) -> Past {
        let name = ObjectName(.namespace, namespace: "", name: namespace)
        var start: Int64 = newest
        if let found: KeyValue = try await value(name.key, at: newest) {
            var creation = ObjectChange(subject: name, revision: found.createRevision)
            start = try await attribute(&creation) - 1
        }
        var result: Past = self
        if start > oldest { (result.oldest, result.isNarrowed) = (start, true) }
        return result
    }

    var isLocal: Bool { store.newestRevision != nil }

    private func range(_ request: RangeRequest) async throws(APIError) -> RangeResponse {
        if Task.isCancelled { throw APIError(StoreError.cancelled) }
        var request: RangeRequest = request
        request.isSerializable = request.revision > 0 && isLocal
        do { return try await store.range(request) } catch { throw APIError(error) }
    }

    func value(_ key: Bytes, at revision: Int64) async throws(APIError) -> KeyValue? {
        try await range(RangeRequest(.key(key), revision: revision)).keyValues.first
    }

    func object(_ name: ObjectName, at revision: Int64) async throws(APIError) -> Object? {
        try Self.decode(try await value(name.key, at: revision), name.kind)
    }

    static func decode(_ value: KeyValue?, _ kind: ResourceKind) throws(APIError) -> Object? {
        guard let value else { return nil }
        do {
            // A custom resource may have been stored in any of its versions.
            let object: Object = try Object.decode(value, as: kind)
            return Object(kind: object.latestKind, json: object.json, revision: object.revision)
        } catch {
            throw APIError(
                code: 500, reason: unreadable, message: "a stored object cannot be read: \(error)")
        }
    }

    /// The keys in a range with their revisions, and without their values.
    func keys(in keys: KeyRange, at revision: Int64) async throws(APIError) -> [KeyValue] {
        var request = RangeRequest(keys, revision: revision)
        request.keysOnly = true
        var found: [KeyValue] = []
        try await scan(request) { found.append($0) }
        return found
    }

    /// The first keys of a range, without their values.
    func keys(in keys: KeyRange, at revision: Int64, limit: Int64) async throws(APIError) -> [Bytes]
    {
        var request = RangeRequest(keys, limit: limit, revision: revision)
        (request.keysOnly, request.skipsCount) = (true, true)
        return try await range(request).keyValues.map(\.key)
    }

    /// Those of the keys that exist at the revision.
    func existing(_ keys: [Bytes], at revision: Int64) async throws(APIError) -> Set<Bytes> {
        var found: Set<Bytes> = []
        for start in stride(from: 0, to: keys.count, by: Self.keysPerRead) {
            let reads: [Operation] = keys[start...].prefix(Self.keysPerRead).map { key in
                var request = RangeRequest(.key(key), revision: revision)
                (request.keysOnly, request.isSerializable) = (true, isLocal)
                return .range(request)
            }
            let all: TransactionResponse
            do { all = try await store.transaction(TransactionRequest(success: reads)) } catch {
                throw APIError(error)
            }
            for case .range(let one) in all.responses { found.formUnion(one.keyValues.map(\.key)) }
        }
        return found
    }

    /// Visits a range in key order, and holds one page of it at a time.
    func scan(_ whole: RangeRequest, _ visit: (KeyValue) throws(APIError) -> Void)
        async throws(APIError)
    {
        var pages = RangePages(whole)
        while let request: RangeRequest = pages.request {
            let page: RangeResponse = try await range(request)
            for value in page.keyValues { try visit(value) }
            pages.advance(past: page)
        }
    }

    /// The present objects of a kind in a namespace or, for an empty name, in the cluster.
    /// A value that cannot be decoded is an error, unless `maySkip` accepts it.
    func objects(
        _ kind: ResourceKind, in namespace: String, heldIn memory: UndoMemory? = nil,
        where isWanted: (Object) -> Bool = { _ in true },
        maySkip: (KeyValue) -> Bool = { _ in false }
    ) async throws(APIError) -> [Object] {
        let request = RangeRequest(kind.prefix(namespace: namespace), revision: newest)
        var found: [Object] = []
        try await scan(request) { (value: KeyValue) throws(APIError) in
            let object: Object?
            do throws(APIError) { object = try Self.decode(value, kind) } catch {
                guard maySkip(value) else { throw error }
                return
            }
            guard let object, isWanted(object) else { return }
            try memory?.hold(object)
            found.append(object)
        }
        return found
    }

    func count(_ keys: KeyRange, at revision: Int64) async throws(APIError) -> Int64 {
        var probe = RangeRequest(keys, revision: revision)
        probe.countOnly = true
        return try await range(probe).count
    }

    /// The keys that are not the same at the two revisions, in order.
    func changedKeys(_ keys: KeyRange, from: Int64, to: Int64) async throws(APIError) -> [Bytes] {
        var earlier: [Bytes: Int64] = [:]
        for value in try await self.keys(in: keys, at: from) {
            earlier[value.key] = value.modRevision
        }
        var changed: [Bytes] = []
        for value in try await self.keys(in: keys, at: to)
        where earlier.removeValue(forKey: value.key) != value.modRevision {
            changed.append(value.key)
        }
        return (changed + earlier.keys).sorted(by: isOrderedBefore)
    }

    /// The custom resources that a namespace, or else the cluster, had at a revision and whose
    /// definitions are gone now. Each is given as the permission to list it.
    func lostKinds(in namespace: String, at revision: Int64) async throws(APIError)
        -> [AccessRequest]
    {
        let known: Set<String> = Set(Kinds.all.map { $0.qualifiedPlural })
        let definitions: KeyRange = ResourceKind.customResourceDefinition.prefix()
        var lost: [AccessRequest] = []
        for value in try await keys(in: definitions, at: revision) {
            guard let name: String = ObjectName(key: value.key)?.name, !known.contains(name) else {
                continue
            }
            let (plural, group) = Self.parts(ofDefinition: name)
            let folder: String = Self.folder(ofDefinition: name) + namespace
            let prefix = Bytes((namespace.isEmpty ? folder : folder + "/").utf8)
            guard try await count(.prefix(prefix), at: revision) > 0 else { continue }
            lost.append(
                AccessRequest(verb: "list", group: group, resource: plural, namespace: namespace))
        }
        return lost
    }

    /// What the keys of its custom resources start with.
    static func folder(ofDefinition name: String) -> String {
        let (plural, group) = parts(ofDefinition: name)
        return "/registry/\(group)/\(plural)/"
    }

    private static func parts(ofDefinition name: String) -> (plural: String, group: String) {
        let plural = String(name.prefix { $0 != "." })
        return (plural, String(name.dropFirst(plural.count + 1)))
    }

    static func note(lost kind: AccessRequest) -> String {
        let name: String = "\(kind.resource).\(kind.group)"
        return "\(name) are left out because their definition is gone; undo crd/\(name)"
    }

    // MARK: - Times and authors

    /// Of the last recorded commit up to this revision.
    func time(at revision: Int64) async throws(APIError) -> WallTime? {
        try await value(JournalEntry.key, at: revision).flatMap { JournalEntry($0.value) }?.time
    }

    /// The last revision that is not after `time`, or else the oldest.
    func revision(at time: WallTime) async throws(APIError) -> Int64 {
        var (low, high): (Int64, Int64) = (oldest, newest)
        while low < high {
            let middle: Int64 = high - (high - low) / 2
            if let found: WallTime = try await self.time(at: middle), found > time {
                high = middle - 1
            } else {
                low = middle
            }
        }
        return low
    }

    /// The earliest time that can be looked up.
    func oldestTime() async throws(APIError) -> WallTime? {
        if let known: WallTime = try await time(at: oldest) { return known }
        guard let entry = try await value(JournalEntry.key, at: newest) else { return nil }
        return try await time(at: max(oldest, entry.createRevision))
    }

    /// Fills in the time and author of a change. Returns the first revision of its commit, as far
    /// as that is known.
    @discardableResult
    func attribute(_ change: inout ObjectChange) async throws(APIError) -> Int64 {
        let slack: Int64 = store.commitsWhole ? 0 : 1
        guard let (start, entry) = try await journalEntry(at: max(change.revision, oldest)),
            start <= change.revision, change.revision - start + slack <= entry.count,
            let author: JournalEntry.Author = entry.author(of: change.subject.key)
        else { return change.revision }
        (change.time, change.author) = (entry.time, author)
        return start
    }

    private func journalEntry(at revision: Int64) async throws(APIError) -> (Int64, JournalEntry)? {
        var probe = RangeRequest(.key(JournalEntry.key), revision: revision)
        probe.keysOnly = true
        let known: [Int64: JournalEntry] = largeEntries.withLock { $0.all }
        if !known.isEmpty, let start: Int64 = try await range(probe).keyValues.first?.modRevision,
            let entry: JournalEntry = known[start]
        {
            return (start, entry)
        }
        guard let found: KeyValue = try await value(JournalEntry.key, at: revision),
            let entry = JournalEntry(found.value)
        else { return nil }
        largeEntries.withLock { large in
            guard entry.count > 100, large.bytes < Self.largeEntryBytesMax else { return }
            large.all[found.modRevision] = entry
            large.bytes += found.value.count
        }
        return (found.modRevision, entry)
    }

    // MARK: - Deletions

    /// Visits the deletions after a revision, oldest first, each with the deleted value.
    func deletions(
        in keys: KeyRange, after start: Int64, _ visit: (Event) async throws(APIError) -> Void
    ) async throws(APIError) {
        var reached: Int64 = max(start, oldest)
        guard reached < newest else { return }
        // Older versions of etcd report no progress, but every revision has an event.
        let stream: any WatchStream = store.watch(
            WatchRequest(
                isLocal ? keys : .all, startRevision: reached + 1, wantsPrevious: true,
                excludesPuts: isLocal))
        defer { stream.cancel() }
        while reached < newest {
            if Task.isCancelled { throw APIError(StoreError.cancelled) }
            if isLocal { stream.requestProgress() }
            let batch: WatchBatch
            do { batch = try await stream.next() } catch { throw APIError(error) }
            for event in batch.events where event.kind == .delete {
                let found: KeyValue = event.keyValue
                if found.modRevision <= newest, keys.contains(found.key) { try await visit(event) }
            }
            reached = batch.revision
        }
    }
}
