import Basics
public import Keyspace
public import WriteAheadLog

/// What a replica's core and the opening of its directory are told.
public struct ReplicaSettings: Sendable {
    /// Everything of the replica lies here; made if absent.
    public var directory: String
    public var clusterID: UInt64
    /// This replica's name, one of those in `members`.
    public var name: String
    /// The members that the cluster begins with, this one among them. Addresses may change from
    /// start to start and are taken from here for known names; ids count only at the first start.
    public var members: [ReplicaMember]
    /// Whether the addresses that the cluster has stored take precedence over those in `members`.
    public var followsStoredAddresses: Bool = false
    /// Whether this may be the first start of the cluster. If not, an empty directory has lost
    /// data: its replica waits, without a vote, until `replaceMember` gives it a new id.
    public var isNewCluster = false
    /// A leader hands over to a voter with a higher priority that is in good order.
    public var leaderPriority: Int8 = 0
    /// The highest cluster version that this replica supports. Tests set it to imitate an upgrade.
    public var newestVersion: ClusterVersion = .newest
    /// A shorter value is never replaced by a delta.
    public var deltaValueBytesMin: Int = 256
    /// Stand for election at once if the log is empty.
    public var campaignsAtOnce = false
    public var heartbeatMilliseconds: UInt64 = 50
    /// Whether an idle leader leaves out every second heartbeat, and replicas count two ticks in
    /// one wake-up. Only with an election timeout of six heartbeats or more, and no read leases.
    /// An idle replica without other members sleeps for up to a second.
    public var restsWhenIdle = false
    /// Followers campaign after this much silence at least, twice as much at most.
    public var electionMilliseconds: UInt64 = 300
    /// Whether a leader answers linearizable reads without asking the others for half an election
    /// timeout after they answered it. Rests on clocks that run at the same speed; the same in all
    /// replicas of a cluster.
    public var hasReadLeases = false
    /// The longest that an applied entry waits for the keyspace's file.
    public var commitMilliseconds: UInt64 = 300_000
    /// The log is let go when it has grown by this much since the last time. Where that takes a
    /// snapshot file, it may grow by as much as there is data if that is more; with many small
    /// changes by a quarter of that.
    public var snapshotLogBytes: UInt64 = 128 << 20
    public var logSegmentBytes: UInt64 = 64 << 20
    /// How often the replicas compare the hashes of their states; 0 is never.
    public var hashCheckMilliseconds: UInt64 = 20_000
    /// The keyspace file is defragmented when most of it, and this much at least, has been free for
    /// seven checks; 0 is only when asked.
    public var defragmentBytesMin: Int64 = 16 << 20
    public var defragmentCheckMilliseconds: UInt64 = 5_000
    /// The scrubber reads everything once in this time; 0 is only when asked.
    public var scrubSeconds: UInt64 = 3600
    /// Entries kept in memory for followers behind; older ones are sent as a snapshot.
    public var entriesInMemoryMax = 10_000
    /// And what they may take while a follower within reach needs them, as behind a snapshot that
    /// is on its way; without them it would need the next as soon as it has this one.
    public var entryBytesInMemoryMax = 256 << 20
    public var requestMilliseconds: UInt64 = 5_600
    /// A replica is out of service after so long without a quorum, or after five election timeouts
    /// if that is longer. Shorter than clients wait, so that they can still try another one.
    public var outOfServiceMilliseconds: UInt64 = 3_000
    /// Whether a replica with peers shows nothing of its copy until a quorum has confirmed it.
    public var startsOutOfService: Bool = false
    public var silenceMillisecondsMax: UInt64 {
        max(outOfServiceMilliseconds, 5 * electionMilliseconds)
    }
    /// A log is stalled when it has completed no write for so long, or for ten election timeouts if
    /// that is longer.
    public var stallMilliseconds: UInt64 = 10_000
    public var stallMillisecondsMax: UInt64 { max(stallMilliseconds, 10 * electionMilliseconds) }
    /// Appends in flight to one follower, and bytes of entries in one of them.
    public var inflightMessagesMax = 64
    public var messageBytesMax = 1 << 20
    /// Bytes of entries in flight to one follower; one append may go over it.
    public var inflightBytesMax = Limits.inflightBytesMax
    /// Bytes of entries that a leader takes in beyond what is committed.
    public var uncommittedBytesMax = Limits.uncommittedBytesMax
    public var keyspace = Keyspace.Options()
    /// Bytes of the keyspace that raise the space alarm, as etcd's `--quota-backend-bytes`; 0: as
    /// much as the disk has.
    public var quotaBytes: UInt64 = 0
    /// Whether a command that needs room is taken all the same while the cluster is out of space.
    public var isEssential: @Sendable (Command) -> Bool = { _ in false }
    /// Makes the file layer of the log in a directory; tests put failing ones here.
    public var makeLogFiles: @Sendable (String) -> any LogFiles = {
        DirectoryLogFiles(path: $0)
    }
    /// Lines for whoever looks after the replica, on its threads.
    public var notice: @Sendable (String) -> Void = { _ in }
    /// Called now and then while a keyspace is rebuilt from the log, with the entry being read.
    public var onReplay: @Sendable (UInt64) -> Void = { _ in }
    public var metrics = ReplicaMetrics()
    /// Varies election timeouts.
    public var seed: UInt64

    public init(
        directory: String, clusterID: UInt64, name: String, members: [ReplicaMember],
        seed: UInt64
    ) {
        self.directory = directory
        self.clusterID = clusterID
        self.name = name
        self.members = members
        self.seed = seed
        keyspace.buffer.defersCommits = true
    }
}
