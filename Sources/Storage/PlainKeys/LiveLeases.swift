import Store

/// The leases that a store has. It asks once, and only if a key with a lease turns up.
struct LiveLeases: Sendable {
    private(set) var ids: Set<Int64> = []
    private var isFetched: Bool = false

    mutating func fetch(from store: any Store) async throws(StoreError) {
        guard !isFetched else { return }
        ids = Set(try await store.leases())
        isFetched = true
    }
}
