public import Keyspace
public import Raft

/// Where a replica stands, for status reports; as of its last batch of work.
public struct ReplicaStatus: Sendable, Hashable {
    /// 0 while the replica waits for its replacement.
    public var memberID: UInt64 = 0
    public var role: Role = .follower
    /// 0 while unknown.
    public var leaderID: UInt64 = 0
    public var term: UInt64 = 0
    public var commitIndex: UInt64 = 0
    public var appliedIndex: UInt64 = 0
    public var isLearner = false
    public var members: [ReplicaMember] = []
    public var learners: [UInt64] = []
    /// As this replica has stored it.
    public var clusterVersion: ClusterVersion = .initial
    public var logBytes: UInt64 = 0
    public var alarms: [ClusterAlarm] = []
    /// Set while an alarm keeps this replica's clients from writing.
    public var writeRefusal: StoreError?
    /// An empty directory of a cluster that exists: nothing is answered until it is replaced.
    public var isWaitingForReplacement = false
    /// The state here is not the cluster's: nothing is answered until the leader's has come.
    public var isDivergent = false
    /// Its committed log conflicts with the leader's: it keeps its data, and serves nothing.
    public var hasConflict: Bool = false
    /// The replica takes no part in Raft until it has space.
    public var isAside: Bool = false
    /// Its log has completed no write for `ReplicaSettings.stallMillisecondsMax`.
    public var isDiskStalled: Bool = false

    public init() {}
}
