import Basics
import Disks
public import Keyspace
public import Raft
public import WriteAheadLog

/// What a replica found in its directory, ready to run.
public struct OpenedReplica {
    /// 0 while the replica waits for its replacement.
    public var memberID: UInt64
    public var directory: ReplicaDirectory
    public var log: WriteAheadLog
    /// nil while the replica waits for its replacement.
    public var keyspace: Keyspace
    var cluster: ClusterMembers
    public var initial: Raft.InitialState
    /// The log of this directory is empty.
    public var isNew: Bool
    /// The state is known to be another than the cluster's.
    var isDivergent: Bool
    /// See `ReplicaCore.readdress`.
    var firstAddresses: ClusterMembers
}

/// Brings log, keyspace and snapshot files of a directory together, by the rules of durability in
/// docs/internals/architecture.md.
///
/// The keyspace file is used as it is if it passes its audit and the log reaches back to it, and
/// only the log's tail is applied to it. Else it is rebuilt from the newest snapshot file that the
/// log reaches back to, from nothing if the log is whole, or from the peers.
public struct ReplicaOpening {
    let settings: ReplicaSettings
    let directory: ReplicaDirectory
    var onStep: (Step) -> Void = { _ in }

    public init(_ settings: ReplicaSettings) {
        self.settings = settings
        directory = ReplicaDirectory(settings.directory)
    }

    public func open() throws(ReplicaFailure) -> OpenedReplica {
        guard !FileSystem.exists(directory.removal) else { throw .removed(directory.path) }
        try directory.prepare()
        try directory.checkNotFailed()
        let identity = try directory.readIdentity()
        if let identity, identity.clusterID != settings.clusterID {
            throw ReplicaFailure(
                .foreignDirectory,
                "\(directory.path) belongs to cluster "
                    + ReplicaDirectory.digits(identity.clusterID)
                    + ", not to \(ReplicaDirectory.digits(settings.clusterID))")
        }
        let (log, recovered, keyspace) = try openState()
        let isBlank =
            recovered.lastIndex == 0 && recovered.hardState == HardState()
            && keyspace.appliedIndex == 0
        var initial = Raft.InitialState(
            hardState: recovered.hardState, membership: Membership(voters: []),
            snapshotIndex: recovered.previousIndex, snapshotTerm: recovered.previousTerm,
            entries: recovered.entries, applied: keyspace.appliedIndex, lost: recovered.lost)
        let memberID = try memberID(identity, isBlank: isBlank, hadLog: !recovered.isNew)
        // A state that is lost altogether comes back as a snapshot, with the members.
        let isLost = recovered.lost != nil && recovered.lastIndex == 0
        let isKnown = memberID != 0 && !isLost
        let cluster = try isKnown ? members(keyspace) : .none
        initial.membership = cluster.membership
        do { try keyspace.beginNotingApplied() } catch { throw ReplicaFailure(error) }
        return OpenedReplica(
            memberID: memberID, directory: directory, log: log, keyspace: keyspace,
            cluster: cluster, initial: initial, isNew: isBlank,
            isDivergent: try noteOfDivergence(),
            firstAddresses: settings.followsStoredAddresses
                ? try directory.firstAddresses(orElse: cluster) : .none)
    }

    typealias State = (log: WriteAheadLog, recovered: RecoveredLog, keyspace: Keyspace)

    /// nil if the keyspace must be rebuilt; throws KeyspaceError when it is damaged.
    func openAsItIs(_ finding: KeyspaceAudit.Finding, _ note: AppliedNote?) throws -> State? {
        let keyspace = try openKeyspace(finding)
        do {
            try replayJournal(onto: keyspace)
            let applied = keyspace.appliedIndex
            let hasPeers = try hasPeers(keyspace)
            var log: WriteAheadLog
            var recovered: RecoveredLog
            do {
                (log, recovered) = try openLog(
                    applied: applied, keyspace.appliedTerm, hasPeers: hasPeers)
            } catch let error as LogError where error.kind == .corrupt && !hasPeers {
                return try replaceLog(damage: error, behind: keyspace, note)
            }
            guard applied >= recovered.previousIndex else {
                log.close()
                return nil
            }
            var replay: LogReplay? = try logReplay(onto: keyspace, note)
            try replay?.run(recovered)
            // A copy's note may be newer than its log, and then proves nothing. Damage has been
            // answered for already.
            var (index, term) = (applied, keyspace.appliedTerm)
            if let note, note.isOriginal, note.index > index, recovered.lost == nil {
                (index, term) = (note.index, note.term)
            }
            guard index > recovered.lastIndex else { return (log, recovered, keyspace) }
            let isLikeCopy: Bool = recovered.lastIndex > 0 && recovered.hardState.term >= term
            if index == applied, !hasPeers, try isLikeCopy || hasAllWrites(keyspace, note) {
                return try advance(log, recovered, to: keyspace)
            }
            let failure = ReplicaFailure(
                .corrupt,
                "the log in \(directory.log) ends at entry \(recovered.lastIndex), before"
                    + " \(index), which is applied already")
            guard hasPeers else { throw failure }
            // With the log the replica's votes are gone, and it might give one twice.
            guard recovered.hardState.term >= term else {
                throw ReplicaFailure(
                    .corrupt,
                    "\(failure.description), in a term that the log does not know; remove"
                        + " \(directory.path) and have the replica rebuilt:"
                        + " martlet store member replace")
            }
            noteRepair("\(failure): catching up from the other replicas")
            // The file takes what the log still had, before the log gives that up.
            try keyspace.sync()
            try log.restart(
                behind: keyspace.appliedIndex, term: keyspace.appliedTerm, losing: .unknown,
                &recovered)
            return (log, recovered, keyspace)
        } catch {
            throw ReplicaFailure(wrapping: error)
        }
    }

    /// Nil for a wrong state, which waits for the leader's, behind which the log goes on.
    func logReplay(onto keyspace: Keyspace, _ note: AppliedNote?) throws -> LogReplay? {
        guard !FileSystem.exists(directory.diverged) else { return nil }
        return try LogReplay(
            onto: keyspace, memberID: try directory.readIdentity()?.memberID ?? 0, note: note)
    }

    /// For followers that are behind; without any the end of the log says it all.
    private var kept: KeptEntries {
        KeptEntries(
            countMax: settings.entriesInMemoryMax, bytesMax: MemoryWindow.generationBytesMax)
    }

    /// - Parameter isTrusted: The next start may use the file as it is.
    func openKeyspace(_ finding: KeyspaceAudit.Finding = .whole, isTrusted: Bool = true) throws
        -> Keyspace
    {
        try FileSystem.makeDirectory(directory.keyspace)
        let keyspace = try directory.openKeyspace(settings.keyspace)
        try keyspace.seal(after: finding)
        try checkCluster(of: keyspace)
        if isTrusted { try trustKeyspace() }
        return keyspace
    }

    /// From now on, the log may let go of what the file has.
    func trustKeyspace() throws {
        guard try KeyspaceMark.read(directory: directory.keyspace) != .running else { return }
        try FileSystem.syncDirectory(directory.path)
        try KeyspaceMark.running.write(directory: directory.keyspace)
    }

    /// Whether others can give back what damage costs this replica.
    func hasPeers(_ keyspace: Keyspace) throws -> Bool {
        try hasPeers(ClusterMembers(of: keyspace))
    }

    func hasPeers(_ cluster: ClusterMembers?) throws -> Bool {
        guard let cluster else { return settings.members.count > 1 }
        let ownID = try directory.readIdentity()?.memberID
        return cluster.membership.allVoters.contains { $0 != ownID }
    }

    /// - Parameter applied: the entry that the keyspace is at, or will be.
    func openLog(
        applied: UInt64, _ appliedTerm: UInt64, hasPeers: Bool
    ) throws -> (log: WriteAheadLog, recovered: RecoveredLog) {
        var options = WriteAheadLog.Options()
        options.segmentBytes = settings.logSegmentBytes
        if let disk = try? DiskSpace(at: directory.log) {
            let limits = SpaceLimits(totalBytes: disk.totalBytes)
            options.segmentBytes = min(options.segmentBytes, limits.logSegment)
        }
        let (log, recovered) = try WriteAheadLog.open(
            settings.makeLogFiles(directory.log), clusterID: settings.clusterID,
            options: options, skipping: applied, keeping: hasPeers ? kept : .none,
            damage: hasPeers ? .goOn(applied: applied, term: appliedTerm) : .refuse)
        if recovered.cutBytes > 0 {
            settings.notice(
                "\(recovered.cutBytes) bytes of a torn write were truncated from the log")
        }
        if let damage = recovered.damage {
            noteRepair(
                recovered.lost == nil
                    ? "\(damage.error); no data is missing"
                    : "\(damage.error); the log goes on behind entry"
                        + " \(recovered.lastIndex), what is missing comes from the other"
                        + " replicas, and until then this one does not"
                        + " stand for election")
        }
        return (log, recovered)
    }
}
