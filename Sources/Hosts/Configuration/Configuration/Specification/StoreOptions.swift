/// How a host's servers look after their store.
package struct StoreOptions: Codable, Sendable, Equatable {
    package var hasReadLeases: Bool = false
    package var leaderPriority: Int8 = 0
    /// 0 turns the checks off.
    package var hashCheckMilliseconds: UInt64 = 20_000
    /// Between two compactions of an external etcd; 0 turns them off.
    package var compactionSeconds: UInt64 = 300
    package var snapshotSeconds: UInt64?
    package var snapshotsKept: Int = 10
    package var snapshotFolder: String?
    package var archives: Bool = false

    package init() {}
}
