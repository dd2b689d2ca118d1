import EtcdMessages
import Store

/// Divides the events of one batch into messages.
struct WatchFragments {
    struct Size: Equatable {
        var events: Int = 0
        /// Of the encoded events.
        var bytes: Int = 0
    }

    /// Numbers and lengths take less, in the message as in each key with its value.
    private static let overheadBytes: Int = 64

    private(set) var sizes: [Size] = [Size()]
    private let messageBytesMax: Int
    private var estimate: Int = Self.overheadBytes

    /// - Parameter messageBytesMax: only a message with a single event is larger.
    init(messageBytesMax: Int) {
        self.messageBytesMax = messageBytesMax
    }

    mutating func add(_ events: [Event]) {
        for event in events {
            let cost: Int = Self.cost(event.keyValue) + (event.previous.map(Self.cost) ?? 0)
            if estimate + cost > messageBytesMax, sizes.last != Size() {
                sizes.append(Size())
                estimate = Self.overheadBytes
            }
            estimate += cost
            sizes[sizes.count - 1].events += 1
            sizes[sizes.count - 1].bytes += event.elementBytes
        }
    }

    private static func cost(_ keyValue: KeyValue) -> Int {
        keyValue.key.count + keyValue.value.count + overheadBytes
    }
}
