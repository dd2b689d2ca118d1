package import Basics
package import ObjectCache

/// The protobuf form of objects that several lists have asked for, as happens when the clients of
/// a restarted server all list at once. It is dropped a fixed time after the first was added.
package final class ListedItems: Sendable {
    /// An estimate of what an entry takes besides its text.
    private static let entryBytes: Int = 96

    private struct State {
        /// An object is one revision, so an entry is never out of date.
        var items: [CachedObject: Bytes] = [:]
        var bytes: Int = 0
    }

    private let bytesMax: Int
    private let expiry: @Sendable () async -> Void
    private let state: Locked<State> = Locked(State())

    /// - Parameter expiry: Starts with the first item, and returns when all are to be dropped.
    package init(
        bytesMax: Int = 32 << 20,
        expiry: @escaping @Sendable () async -> Void = { try? await Task.sleep(for: .seconds(10)) }
    ) {
        self.bytesMax = bytesMax
        self.expiry = expiry
    }

    /// The item of each object, or nil where none is kept.
    package func find(_ objects: ArraySlice<CachedObject>) -> [Bytes?] {
        state.withLock { state in objects.map { state.items[$0] } }
    }

    /// Does nothing if there is no room, or if the object has an item.
    package func keep(_ item: ArraySlice<UInt8>, of object: CachedObject) {
        let isFirst: Bool = state.withLock { state in
            let size: Int = item.count + Self.entryBytes
            guard state.bytes + size <= bytesMax, state.items[object] == nil else { return false }
            state.items[object] = Bytes(item)
            state.bytes += size
            return state.bytes == size
        }
        guard isFirst else { return }
        Task(priority: .utility) { [weak self, expiry] in
            await expiry()
            self?.state.withLock { $0 = State() }
        }
    }
}
