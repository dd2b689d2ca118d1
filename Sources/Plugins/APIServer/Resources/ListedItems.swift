import Basics
import ObjectCache

/// The protobuf form of objects that several lists have asked for, as happens when the clients of
/// a restarted server all list at once. It is dropped a fixed time after the first was added.
final class ListedItems: Sendable {
    private static let bytesMax: Int = 32 << 20
    /// An estimate of what an entry takes besides its text.
    private static let entryBytes: Int = 96
    private static let lifetime: Duration = .seconds(10)

    private struct State {
        /// An object is one revision, so an entry is never out of date.
        var items: [CachedObject: Bytes] = [:]
        var bytes: Int = 0
    }

    private let state: Locked<State> = Locked(State())

    func find(_ objects: ArraySlice<CachedObject>) -> [Bytes?] {
        state.withLock { state in objects.map { state.items[$0] } }
    }

    /// Does nothing if there is no room.
    func keep(_ item: ArraySlice<UInt8>, of object: CachedObject) {
        let isFirst: Bool = state.withLock { state in
            let size: Int = item.count + Self.entryBytes
            guard state.bytes + size <= Self.bytesMax else { return false }
            state.items[object] = Bytes(item)
            state.bytes += size
            return state.bytes == size
        }
        guard isFirst else { return }
        Task(priority: .utility) { [weak self] in
            try? await Task.sleep(for: Self.lifetime)
            self?.state.withLock { $0 = State() }
        }
    }
}
