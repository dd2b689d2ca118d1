import Basics

/// The events of one write transaction, for the watchers.
///
/// A few bytes of an entry can change any number of keys. The events of a commit are dropped if
/// they outgrow what the hub would keep in memory, and its watchers read them from history instead.
struct BatchEvents {
    private(set) var groups: [EventGroup] = []
    private(set) var puts: Int = 0
    private(set) var putBytes: Int = 0
    private(set) var deletes: Int = 0
    private let wantsPrevious: Bool
    private var bytesLeft: Int
    /// The commit that is being applied has either its events or the span of their keys.
    private var open: [Event] = []
    private var droppedKeys: KeySpan?

    init(loadsPrevious: Bool = false, bytesMax: Int = .max) {
        (wantsPrevious, bytesLeft) = (loadsPrevious, bytesMax)
    }

    var count: Int { puts + deletes }
    /// Whether the next event carries the previous value.
    var loadsPrevious: Bool { wantsPrevious && droppedKeys == nil }
    var keepsNone: Bool { bytesLeft == 0 && open.isEmpty }

    /// Counts a put whose event lacks its value.
    mutating func add(_ event: Event, withoutValueBytes count: Int) {
        precondition(keepsNone, "an event without its value would reach a watcher")
        add(event)
        putBytes += count
    }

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
        guard event.bytes > bytesLeft else {
            bytesLeft -= event.bytes
            return open.append(event)
        }
        var span = KeySpan(event.keyValue.key)
        for held in exchange(&open, with: []) {
            span.include(held.keyValue.key)
            bytesLeft += held.bytes
        }
        droppedKeys = span
    }

    /// The events since the last call have these revisions, and reach a watcher together.
    mutating func endCommit(first: Int64, last: Int64) {
        precondition(open.isEmpty == (droppedKeys != nil), "a commit has events, or dropped them")
        var group = EventGroup(
            first: first, last: last, events: exchange(&open, with: []), hasPrevious: wantsPrevious)
        group.droppedKeys = droppedKeys.take()
        // One group stands for a run of dropped commits, since each is compared with all watchers.
        if group.droppedKeys != nil, let earlier: KeySpan = groups.last?.droppedKeys {
            group.first = groups.removeLast().first
            group.droppedKeys?.include(earlier)
        }
        groups.append(group)
    }
}
