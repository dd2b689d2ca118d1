import Basics
public import Store

/// Tells whether some plugins have leaders, without campaigning.
public struct LeaderSeats: Sendable {
    static let prefix: Bytes = Bytes("/martlet/leaders/".utf8)

    private let store: any Store
    private let keys: Set<Bytes>

    public init(store: any Store, plugins: [String]) {
        self.store = store
        keys = Set(plugins.map { Self.prefix + $0.utf8 })
    }

    public func hasVacancy() async throws -> Bool {
        try await occupiedRevision() == nil
    }

    /// Returns once one of the plugins has no leader.
    public func waitForVacancy() async throws {
        guard let revision: Int64 = try await occupiedRevision() else { return }
        let watch: any WatchStream = store.watch(
            WatchRequest(.prefix(Self.prefix), startRevision: revision + 1, excludesPuts: true))
        defer { watch.cancel() }
        try await withTaskCancellationHandler {
            while true {
                let events: [Event] = try await watch.next().events
                if events.contains(where: { keys.contains($0.keyValue.key) }) { return }
            }
        } onCancel: {
            watch.cancel()
        }
    }

    /// The current revision if every plugin has a leader.
    private func occupiedRevision() async throws -> Int64? {
        let response: RangeResponse = try await store.range(RangeRequest(.prefix(Self.prefix)))
        return keys.isSubset(of: response.keyValues.map(\.key)) ? response.revision : nil
    }
}
