import Basics
import Objects

/// The events that a feed holds for one watch or subscription.
final class Inbox: @unchecked Sendable, Hashable {
    // Sendable because the feed's lock guards every variable.
    let wakeup: Wakeup
    /// A watch receives the events of this index bucket.
    let bucket: (index: ObjectIndex, key: String)
    /// Whether the feed delivers to it.
    var isAttached: Bool = false { didSet { holder.assertBegun() } }
    /// Whether a subscription wakes for commits that change none of its kinds.
    var followsRevision: Bool = true { didSet { holder.assertBegun() } }
    /// The kinds that a subscription accepts abridged.
    var abridged: [ResourceKind: Abridgement] = [:] { didSet { holder.assertBegun() } }
    /// Events up to here were queued or taken.
    var position: Int64 { didSet { holder.assertBegun() } }
    private(set) var byteCount: Int = 0 { didSet { holder.assertBegun() } }
    private(set) var events: [CacheEvent] = []
    private let holder: ExclusiveUse

    private static let everything: ObjectIndex = ObjectIndex { _ in [""] }

    init(
        of feed: Feed, wakeup: Wakeup, bucket: (index: ObjectIndex, key: String)? = nil,
        position: Int64 = 0
    ) {
        holder = feed.holder
        self.wakeup = wakeup
        self.bucket = bucket ?? (Self.everything, "")
        self.position = position
    }

    func append(_ event: CacheEvent, bytes: Int) {
        events.append(event)
        byteCount += bytes
    }

    func take() -> CacheBatch {
        defer { (events, byteCount) = ([], 0) }
        return CacheBatch(events: events, revision: position)
    }

    static func == (left: Inbox, right: Inbox) -> Bool { left === right }

    func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}

/// The objects of one kind, and the watches attached to them.
final class CachedKind: @unchecked Sendable {
    // Sendable because the feed's lock guards every variable.
    var table: ObjectTable = ObjectTable() { didSet { holder.assertBegun() } }
    var isLoaded: Bool = false
    /// Set only while the kind has no readers but subscriptions with this abridgement.
    var abridgement: Abridgement?
    /// Once a reader has needed it, the table keeps the data of large objects too.
    var keepsData: Bool = false
    /// No object changed between this revision and the feed's.
    var lastChange: Int64 = 0
    /// The store confirmed that the table was current at this revision.
    var confirmed: Int64 = 0 { didSet { holder.assertBegun() } }
    var version: UInt64 = 0
    /// Nil until a `ChangeCursor` has read this table.
    var changedKeys: ChangedKeys?
    /// Sweeps left until the kind is dropped, unless it is read or followed.
    var sweepsLeft: Int = 0 { didSet { holder.assertBegun() } }
    private(set) var watches: [ObjectIndex: [String: Set<Inbox>]] = [:]
    private let holder: ExclusiveUse

    init(holder: ExclusiveUse) { self.holder = holder }

    func attach(_ inbox: Inbox) {
        inbox.isAttached = true
        watches[inbox.bucket.index, default: [:]][inbox.bucket.key, default: []].insert(inbox)
    }

    /// The watch continues from the store after `revision`.
    func detach(_ inbox: Inbox, at revision: Int64) {
        guard inbox.isAttached else { return }
        let (index, key): (ObjectIndex, String) = inbox.bucket
        inbox.isAttached = false
        inbox.position = max(inbox.position, revision)
        watches[index]?[key]?.remove(inbox)
        if watches[index]?[key]?.isEmpty == true { watches[index]?[key] = nil }
        if watches[index]?.isEmpty == true { watches[index] = nil }
    }

    var inboxes: [Inbox] { watches.values.flatMap { $0.values.joined() } }

    /// The watches whose bucket holds the object before or after the event.
    func inboxes(for event: CacheEvent) -> [Inbox] {
        var found: [Inbox] = []
        for (index, buckets) in watches {
            var keys: [String] = (event.new ?? event.old).map(index.keys) ?? []
            if let old = event.old, let new = event.new, !index.isUnchanged(old, new) {
                keys += index.keys(old)
            }
            if keys.count > 1 { keys = Array(Set(keys)) }
            for key in keys { found.append(contentsOf: buckets[key] ?? []) }
        }
        return found
    }
}
