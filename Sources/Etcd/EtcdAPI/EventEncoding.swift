import Basics
import EtcdMessages
package import NIOCore
package import Store

/// Events as bytes of an answer, kept for the next watchers: those that are alike get the same
/// array at about the same time.
package final class EventEncoding: @unchecked Sendable {
    // Sendable because one event loop uses it.

    /// More is not kept: the next event may be long in coming.
    private static let keptBytesMax = 64 * 1024

    private var recent = RecentFew<(events: [Event], bytes: ByteBuffer)>()
    private let owner: OwningThread = OwningThread()

    package init() {}

    package func bytes(_ events: [Event]) -> ByteBuffer {
        owner.assertCurrent()
        if let known = recent.first(where: { $0.events.isSameArray(as: events) }) {
            return known.bytes
        }
        let bytes = ByteBuffer(bytes: Event.watchResponseBytes(events))
        if bytes.readableBytes <= Self.keptBytesMax { recent.add((events, bytes)) }
        return bytes
    }
}

/// One for each event loop.
final class EventEncodings: Sendable {
    private let encodings = Locked<[ObjectIdentifier: EventEncoding]>([:])

    func of(_ loop: any EventLoop) -> EventEncoding {
        encodings.withLock { encodings in
            if let encoding = encodings[ObjectIdentifier(loop)] { return encoding }
            let encoding = EventEncoding()
            encodings[ObjectIdentifier(loop)] = encoding
            return encoding
        }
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
