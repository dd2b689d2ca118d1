import Basics
import EtcdMessages
package import NIOCore
package import Store

/// Events as bytes of an answer, kept for the next watchers: those that are alike get the same
/// array at about the same time.
package final class EventEncoding: @unchecked Sendable {
    // Sendable because one event loop uses it.

    /// More is kept for a second only: the next event may be long in coming.
    private static let keptBytesMax = 64 * 1024

    private var recent = RecentFew<(events: [Event], bytes: ByteBuffer)>()
    private let owner: OwningThread = OwningThread()

    private let loop: any EventLoop
    private var isReleaseScheduled: Bool = false

    package init(on loop: any EventLoop) {
        self.loop = loop
    }

    package func bytes(_ events: [Event]) -> ByteBuffer {
        owner.assertCurrent()
        if let known = recent.first(where: { $0.events.isSameArray(as: events) }) {
            return known.bytes
        }
        let bytes = ByteBuffer(events)
        recent.add((events, bytes))
        if bytes.readableBytes > Self.keptBytesMax, !exchange(&isReleaseScheduled, with: true) {
            loop.scheduleTask(in: .seconds(1)) {
                self.recent.removeAll()
                self.isReleaseScheduled = false
            }
        }
        return bytes
    }
}

/// One for each event loop.
final class EventEncodings: Sendable {
    private let encodings = Locked<[ObjectIdentifier: EventEncoding]>([:])

    func of(_ loop: any EventLoop) -> EventEncoding {
        encodings.withLock { encodings in
            if let encoding = encodings[ObjectIdentifier(loop)] { return encoding }
            let encoding = EventEncoding(on: loop)
            encodings[ObjectIdentifier(loop)] = encoding
            return encoding
        }
    }
}

extension ByteBuffer {
    /// The events as they stand in a `WatchResponse`, behind its other fields.
    init(_ events: [Event]) {
        self = ByteBufferAllocator().buffer(capacity: events.reduce(0) { $0 + $1.elementBytes })
        unsafe Event.visitWatchResponse(events) { unsafe writeBytes($0) }
    }
}

extension [Event] {
    /// Whether both are the same memory, as copies are that nobody has changed.
    fileprivate func isSameArray(as other: [Event]) -> Bool {
        unsafe count == other.count
            && withUnsafeBufferPointer { mine in
                unsafe other.withUnsafeBufferPointer { unsafe $0.baseAddress == mine.baseAddress }
            }
    }
}
