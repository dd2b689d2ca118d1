import Basics

/// The events of one commit or transaction, which watchers get whole.
struct EventGroup: Sendable {
    /// Revisions of the first and the last event; the same for an etcd transaction.
    var first: Int64
    var last: Int64
    /// In revision order. `previous` is set only if `hasPrevious`.
    var events: [Event]
    var hasPrevious: Bool
    /// Set if the events were too many to keep. Watchers of these keys read history.
    var droppedKeys: KeySpan?
    /// About the memory that the events take.
    let bytes: Int

    init(first: Int64, last: Int64, events: [Event], hasPrevious: Bool) {
        self.first = first
        self.last = last
        self.events = events
        self.hasPrevious = hasPrevious
        // A group without events holds two keys.
        bytes = events.isEmpty ? 2 * Limits.keyBytesMax : events.reduce(0) { $0 + $1.bytes }
    }
}

extension Event {
    /// About the memory that the event holds.
    var bytes: Int {
        var sum = 192 + keyValue.key.count + keyValue.value.count
        if let previous { sum += previous.key.count + previous.value.count }
        return sum
    }
}
