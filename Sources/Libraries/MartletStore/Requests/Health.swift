import Store

/// How a store is doing, as the replica that answers sees it.
public struct StoreHealth: Sendable, Hashable {
    /// Why linearizable reads or writes fail now; empty if they work.
    public let problems: [String]
    /// The name of the leader; nil if this replica knows none.
    public let leader: String?
    /// The names of all replicas, whether they run or not.
    public let replicas: [String]
    /// The newest revision of this replica.
    public let revision: Int64

    public var isHealthy: Bool { problems.isEmpty }
}

extension KeyValueStore {
    /// Tries a linearizable read, and looks for alarms. Throws if no replica answers at all.
    public func health() async throws(EmbeddedStoreError) -> StoreHealth {
        var problems: [String] = []
        do { _ = try await handle.perform { try await $0.range(.revisionOnly) } } catch {
            guard error.code == .unavailable else { throw error }
            problems.append("no majority of the replicas answers: \(error)")
        }
        let status: StoreStatus = try await handle.perform { try await $0.status() }
        return StoreHealth(
            problems: problems + status.alarms,
            leader: status.members.first { $0.id == status.leaderID }?.name,
            replicas: status.members.map(\.name).sorted(), revision: status.revision)
    }
}

extension RangeRequest {
    /// Reads as little as a request can, for the revision in its answer.
    static var revisionOnly: RangeRequest {
        var request = RangeRequest(.key([0]))
        request.countOnly = true
        return request
    }
}
