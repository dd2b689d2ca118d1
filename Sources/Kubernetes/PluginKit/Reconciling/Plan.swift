public import Basics
public import Documents
public import Objects
public import Pipeline
public import Store

/// What one reconcile wants: a commit of several objects, and what it depends on.
///
/// Every object that is written is guarded by the revision at which it was read, so a plan made
/// on a view that has fallen behind is refused by the store instead of overwriting.
public struct Plan: Sendable {
    public typealias Job = @Sendable () async -> Void

    private struct Planned: Sendable {
        let key: Bytes
        /// Nil for a deletion.
        var json: JSON?

        var mutation: CommitRequest.Mutation {
            guard let json else { return .delete(key: key) }
            return .put(key: key, value: StoredValue.encode(json), lease: 0)
        }
    }

    private var planned: [Planned] = []
    public private(set) var jobs: [Job] = []
    public private(set) var guards: [CommitRequest.Guard] = []
    private var admitted: [CommitRequest.Mutation] = []
    public private(set) var events: [EventRecord] = []
    /// What `mutations` stand for. These go through the write pipeline before they are committed.
    public private(set) var writes: [ObjectWrite] = []
    /// Bytes of the values that are put. Before admission it is an estimate, and includes the
    /// objects that are removed, which the plan holds until then.
    public private(set) var byteCount = 0
    /// Reconcile again after this long, whatever happens until then.
    public private(set) var requeueAfterMilliseconds: UInt64?
    /// Something could not be done: commit the rest and try again with back-off.
    public private(set) var failure: String?
    /// If admission rejects a deletion, reconcile once more, so that the status can report it.
    /// `ReconcileContext.rejection(of:)` then gives the cause.
    public var reportsRejectedDeletions: Bool = false

    public init() {}

    public var isEmpty: Bool { writes.isEmpty && admitted.isEmpty && events.isEmpty }

    /// Before admission, each call encodes the objects.
    public var mutations: [CommitRequest.Mutation] {
        writes.isEmpty ? admitted : admitted + planned.map(\.mutation)
    }

    // MARK: Writing

    /// Writes an object that must not exist yet.
    public mutating func create(_ object: Object) {
        let key = object.key
        guards.append(.modRevision(key: key, equals: 0))
        writes.append(.create(object))
        put(object, key)
    }

    /// Writes an object that still stands as `old`; equal ones are left alone.
    public mutating func update(_ old: Object, to json: JSON) {
        guard json != old.json else { return }
        writes.append(.replace(old, with: json))
        replace(old, with: json)
    }

    private mutating func replace(_ old: Object, with json: JSON) {
        var object = old
        object.json = json
        let key = old.key
        guards.append(.modRevision(key: key, equals: old.revision))
        if Strategy.isDeletionComplete(old.kind, json) {
            planned.append(Planned(key: key))
        } else {
            put(object, key)
        }
    }

    /// Removes an object that still stands as `old`, whatever its finalizers.
    public mutating func remove(_ old: Object) {
        writes.append(.delete(old, .remove))
        let key = old.key
        guards.append(.modRevision(key: key, equals: old.revision))
        planned.append(Planned(key: key))
        byteCount += Self.estimatedSize(old.json)
    }

    /// Deletes as a client's DELETE would: gracefully, and with respect for finalizers.
    public mutating func delete(
        _ old: Object, _ options: DeleteOptions = DeleteOptions(), now: WallTime
    ) {
        do throws(APIError) {
            switch try Strategy.prepareDelete(old.kind, old: old, options: options, now: now) {
            case .remove: remove(old)
            case .update(let json):
                writes.append(.delete(old, .update(json)))
                replace(old, with: json)
            case .unchanged: break
            }
        } catch {
            fail(error.message)
        }
    }

    private mutating func put(_ object: Object, _ key: Bytes) {
        byteCount += key.count + StoredValue.headerBytes + Self.estimatedSize(object.json)
        planned.append(Planned(key: key, json: object.json))
    }

    private static func estimatedSize(_ json: JSON) -> Int {
        switch json {
        case .string(let text): text.utf8.count + 2
        case .array(let elements): elements.reduce(2) { $0 + 1 + estimatedSize($1) }
        case .object(let object):
            object.members.reduce(2) { $0 + 4 + $1.key.utf8.count + estimatedSize($1.value) }
        default: 5
        }
    }

    // MARK: Depending

    /// The object must still stand as it was read.
    public mutating func require(_ object: Object) {
        guards.append(.modRevision(key: object.key, equals: object.revision))
    }

    public mutating func requireAbsent(_ reference: ObjectReference) {
        let key = reference.kind.key(namespace: reference.namespace, name: reference.name)
        guards.append(.modRevision(key: key, equals: 0))
    }

    /// Nothing in the range may have changed since the view's revision.
    public mutating func requireUnchanged(_ range: KeyRange, since revision: Int64) {
        guards.append(.unchanged(range, since: revision))
    }

    // MARK: The rest

    /// Has the host run slow IO in the background, whether or not the plan commits. The key is
    /// reconciled again when the job ends. The reconciler must bound the number of its jobs.
    public mutating func start(_ job: @escaping Job) {
        jobs.append(job)
    }

    public mutating func record(_ event: EventRecord) {
        events.append(event)
    }

    public mutating func requeue(afterMilliseconds delay: UInt64) {
        requeueAfterMilliseconds = min(delay, requeueAfterMilliseconds ?? .max)
    }

    public mutating func requeue(at time: WallTime, now: WallTime) {
        let delay = max(0, time.microseconds.saturatingSubtract(now.microseconds))
        requeue(afterMilliseconds: UInt64(delay / 1000) + 1)
    }

    /// Whether `time` has come on the clock of `ClusterView.uptime`. If not, the key is reconciled
    /// again then.
    public mutating func isDue(_ time: MonotonicTime, uptime: MonotonicTime) -> Bool {
        if time <= uptime { return true }
        // The clock may be standing still just before the time.
        requeue(afterMilliseconds: max(100, time.milliseconds(since: uptime) + 1))
        return false
    }

    public mutating func fail(_ message: String) {
        failure = failure ?? message
    }

    /// Replaces the planned writes and events by those that admission let through.
    mutating func keep(_ commit: CommitRequest, events: [EventRecord]) {
        guards = commit.guards
        admitted = commit.mutations
        planned = []
        writes = []
        self.events = events
        byteCount = 0
        for case .put(let key, let value, _) in mutations { byteCount += key.count + value.count }
    }

    /// Adds what another plan wants; the two must not write the same object.
    public mutating func append(_ other: Plan) {
        guards += other.guards
        admitted += other.admitted
        planned += other.planned
        writes += other.writes
        events += other.events
        jobs += other.jobs
        byteCount += other.byteCount
        if let delay = other.requeueAfterMilliseconds { requeue(afterMilliseconds: delay) }
        if let failure = other.failure { fail(failure) }
    }
}
