import Basics
import EtcdAPI
import Host
import Joining
import Logging
import ReplicaCore
import Server
import Settings
import Supervisor

/// A member that is started on etcd's data directory makes a replica of it, beside etcd's files.
/// The members begin together, and only if all of them have the same data:
/// docs/internals/store/availability.md.
extension EtcdMember {
    /// Holds the stamp of etcd's files when this member last started, or `noFiles`.
    private var notePath: String { directory.path + "/converted-from-etcd" }
    private static let noFiles: String = "none\n"
    /// Shows that this member has waited with another one and has not voted since. Holds the stamp
    /// of etcd's files, then the users that it brought.
    private var waitingPath: String { directory.path + "/conversion-waiting" }

    /// Whether the folder has etcd's data, and no replica yet. Throws if etcd or a restore has
    /// written there since the replica was made: then each may have writes that the other lacks.
    func mustConvert(_ log: Logger) throws -> Bool {
        let etcd = EtcdDirectory(directory.path)
        guard try etcd.isPresent() else { return false }
        guard directory.hasLayout else { return true }
        let layout: ClusterLayout = try directory.readLayout()
        let hasReplica: Bool = try layout.replicas.contains {
            try Files.isPresent(ReplicaDirectory(directory.replicaPath($0.number)).identity)
        }
        guard layout.isBootstrapped || hasReplica else { return true }
        let anew: String = "to begin anew from etcd's data, move cluster.json and replica-* away"
        guard let note = try Files.readTextIfPresent(notePath) else {
            log.warning("\(directory.path)/member holds data of etcd that is not served; \(anew)")
            return false
        }
        guard note != Self.noFiles, try etcd.isUnchanged(since: note) else {
            throw CommandError(
                "etcd has run on \(directory.path), or a snapshot was restored into it, since"
                    + " Martlet's replica was made; \(anew) on every member; to go on with"
                    + " Martlet's, move member away",
                exitCode: FatalExit.foreignDirectory.rawValue)
        }
        return false
    }

    /// Before the replica runs, so that the next start can tell whether etcd's files are new.
    func noteEtcdFiles() throws {
        let etcd = EtcdDirectory(directory.path)
        let note: String? = try Files.readTextIfPresent(notePath)
        if try !etcd.isPresent() {
            if note != Self.noFiles { try Files.save(notePath, text: Self.noFiles, mode: 0o600) }
        } else if note == nil, let stamp = try? etcd.stamp() {
            // Release 0.3 began beside these files, which need not be readable.
            try Files.save(notePath, text: stamp, mode: 0o600)
        }
        guard try Files.isPresent(waitingPath) else { return }
        Files.remove(waitingPath)
        try Files.sync(directory: directory.path)
    }

    /// Answers nil if `stop` comes first.
    func convert(_ server: ServerOptions, _ log: Logger, until stop: StopLatch) async throws
        -> ClusterLayout?
    {
        let lock = try DirectoryLock(path: directory.lockPath, holder: "martlet server")
        defer {
            Files.remove(scratch)
            lock.release()
        }
        log.info("converting etcd's data in \(directory.path); etcd's files stay as they are")
        let stamp: String
        do { stamp = try EtcdDirectory(directory.path).stamp() } catch { throw refusal("\(error)") }
        var users: Bytes = try waitingUsers(stamp) ?? []
        while true {
            let (contents, planned) = try await stage(users: users)
            guard planned.replicas.count > 1 else {
                return try finish(.begins, contents, planned, stamp: stamp, log)
            }
            let meeting: ConversionMeeting = try meeting(contents, stamp: stamp, log)
            var asking: ClusterLayout = planned
            asking.clusterID = contents.fingerprint
            let outcome: Bootstrap.Outcome?
            do {
                outcome = try await ask(
                    asking, bringingDataIn: staged, meeting: meeting, server, log, until: stop)
            } catch let error as ReplicaFailure where error.fatalExit == .foreignDirectory {
                throw refusal(
                    "\(error) (here: revision \(contents.imported.revision)); start etcd again"
                        + " on all members, stop its clients, and stop all members together")
            }
            if let outcome { return try finish(outcome, contents, planned, stamp: stamp, log) }
            guard !stop.isRaised, let other = meeting.usersToTake else { return nil }
            log.info("converting again with the password hashes of the first member")
            users = other
        }
    }

    private var scratch: String { directory.path + "/converting" }
    private var staged: String { scratch + "/replica" }

    /// Builds the replica in `staged`.
    private func stage(users: Bytes) async throws -> (EtcdDirectory.Contents, ClusterLayout) {
        let (etcd, scratch, staged) = (EtcdDirectory(directory.path), scratch, staged)
        Files.remove(scratch)
        let contents: EtcdDirectory.Contents
        do {
            contents = try await onThread { try etcd.read(scratch: scratch, users: users) }
        } catch {
            throw refusal("\(error)")
        }
        let planned: ClusterLayout = try plan(contents)
        let replica: ClusterLayout.Replica = try own(in: planned)
        let target: String = directory.replicaPath(replica.number)
        guard try !Files.isPresent(ReplicaDirectory(target).identity) else {
            throw refusal("\(target) holds a replica; move it away")
        }
        try await onThread {
            try Files.ensureDirectory(staged, mode: 0o700)
            try ReplicaSeed.lay(
                snapshot: contents.snapshot, into: staged, layout: planned, replica: replica)
        }
        return (contents, planned)
    }

    /// A folder in which a replica has run before never counts as waiting: that one may have voted.
    private func meeting(_ contents: EtcdDirectory.Contents, stamp: String, _ log: Logger) throws
        -> ConversionMeeting
    {
        let (hasRun, path): (Bool, String) = (try Files.isPresent(notePath), waitingPath)
        return ConversionMeeting(contents) {
            guard !hasRun else { return }
            do { try Files.save(path, Bytes(stamp.utf8) + contents.users, mode: 0o600) } catch {
                log.warning("\(error); do not restart this member until all have begun")
            }
        }
    }

    /// Nil unless this member has waited with the files that it has now.
    private func waitingUsers(_ stamp: String) throws -> Bytes? {
        guard try Files.isPresent(waitingPath) else { return nil }
        let note: Bytes = try Files.read(waitingPath)
        return note.starts(with: stamp.utf8) ? Bytes(note.dropFirst(stamp.utf8.count)) : nil
    }

    private func finish(
        _ outcome: Bootstrap.Outcome, _ contents: EtcdDirectory.Contents, _ planned: ClusterLayout,
        stamp: String, _ log: Logger
    ) throws -> ClusterLayout {
        try Files.save(notePath, text: stamp, mode: 0o600)
        var layout: ClusterLayout = planned
        if case .belongs(let id) = outcome,
            try id != planned.clusterID || waitingUsers(stamp) != contents.users
        {
            layout.clusterID = id
            log.warning(
                "the cluster has begun without this copy of etcd's data; if it has no quorum to"
                    + " replace this member, move cluster.json and replica-* away on every member")
        } else {
            // The layout first: a start that finds it without the replica converts again.
            let target: String = directory.replicaPath(try own(in: planned).number)
            try directory.write(planned)
            Files.remove(target)
            try Files.rename(staged, to: target)
            try Files.sync(directory: directory.path)
            for note in contents.imported.notes { log.info("\(note)") }
            log.info("converted etcd's data at revision \(contents.imported.revision)")
        }
        layout.isBootstrapped = true
        try directory.write(layout)
        return layout
    }

    /// etcd's members, with their ids.
    private func plan(_ contents: EtcdDirectory.Contents) throws(CommandError) -> ClusterLayout {
        var layout = ClusterLayout(
            clusterID: contents.clusterID, replicas: [], nodes: [], isStoreOnly: true,
            isPlaintext: !options.listenPeer.isSecure, isBootstrapped: false)
        layout.isRestored = true
        for member in contents.members.sorted(by: { $0.name < $1.name }) {
            let isOwn: Bool = member.id == contents.memberID
            guard isOwn == (member.name == options.name) else {
                let name: String = contents.members.first { $0.id == contents.memberID }?.name ?? ""
                throw refusal(
                    "it belongs to the member \(name); pass a --name that only it has in etcd"
                )
            }
            guard let url = EtcdURL(member.peerURL), url.socketPath == nil,
                url.isSecure == options.listenPeer.isSecure || contents.members.count == 1
            else {
                throw refusal(
                    "the peer URL \(member.peerURL) of \(member.name) has another scheme than"
                        + " --listen-peer-urls; change it with `etcdctl member update`")
            }
            var replica = ClusterLayout.Replica(
                number: layout.replicas.count + 1, memberID: member.id, host: url.host,
                storePort: 0, apiPort: 0)
            (replica.name, replica.peerPort) = (member.name, url.port)
            replica.clientURLs = member.clientURLs
            layout.replicas.append(replica)
        }
        return layout
    }

    private func refusal(_ reason: String) -> CommandError {
        CommandError(
            "etcd's data in \(directory.path) is not converted: \(reason)",
            exitCode: FatalExit.foreignDirectory.rawValue)
    }
}
