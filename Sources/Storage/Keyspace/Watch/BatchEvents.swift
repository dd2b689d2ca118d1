import Basics

/// The events of one write transaction, for the watchers.
///
/// A few bytes of an entry can change any number of keys. Once the events outgrow what the hub
/// would keep in memory, all of them are dropped, and the watchers read them from history instead.
struct BatchEvents {
    /// Empty once the events are dropped.
    private(set) var groups: [EventGroup] = []
    /// Nil until the events are dropped; then it covers every key that has changed.
    private(set) var droppedKeys: KeySpan?
    /// Whether events carry previous values from the start.
    private(set) var loadsPrevious: Bool
    private(set) var puts: Int = 0
    private(set) var putBytes: Int = 0
    private(set) var deletes: Int = 0
    /// The events of the commit that is being applied.
    private var open: [Event] = []
    private var bytesLeft: Int

    init(loadsPrevious: Bool = false, bytesMax: Int = .max) {
        (self.loadsPrevious, bytesLeft) = (loadsPrevious, bytesMax)
    }

    var count: Int { puts + deletes }

    mutating func add(_ event: Event) {
        if event.kind == .put {
            puts += 1
            putBytes += event.keyValue.key.count + event.keyValue.value.count
        } else {
            deletes += 1
        }
        guard droppedKeys == nil else {
            droppedKeys?.include(event.keyValue.key)
            return
        }
        bytesLeft -= event.bytes
        guard bytesLeft < 0 else { return open.append(event) }
        var span = KeySpan(event.keyValue.key)
        for events in groups.map(\.events) + [open] {
            for held in events { span.include(held.keyValue.key) }
        }
        (droppedKeys, loadsPrevious, groups, open) = (span, false, [], [])
    }

    /// The events since the last call have these revisions, and reach a watcher together.
    mutating func endCommit(first: Int64, last: Int64) {
        guard droppedKeys == nil else { return }
        precondition(!open.isEmpty, "a commit that takes a revision has an event")
        groups.append(
            EventGroup(first: first, last: last, events: open, hasPrevious: loadsPrevious))
        open = []
    }
}

/// The keys from a lowest to a highest one, both included.
struct KeySpan {
    private var lowest: Bytes
    private var highest: Bytes

    init(_ key: Bytes) { (lowest, highest) = (key, key) }

    mutating func include(_ key: Bytes) {
        if isOrderedBefore(highest, key) {
            highest = key
        } else if isOrderedBefore(key, lowest) {
            lowest = key
        }
    }

    func overlaps(_ range: KeyRange) -> Bool {
        isOrderedBefore(range.start, lowest)
            ? range.contains(lowest) : !isOrderedBefore(highest, range.start)
    }
}
