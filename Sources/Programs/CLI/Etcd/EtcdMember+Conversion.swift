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
    /// Holds the last entry of etcd's database at the conversion.
    private var notePath: String { directory.path + "/converted-from-etcd" }

    /// Whether the folder has etcd's data, and no replica yet. Throws if etcd has run on it since
    /// it was converted: then each of the two may have writes that the other lacks.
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
        guard try note == "\(etcd.appliedIndex())\n" else {
            throw CommandError(
                "etcd has run on \(directory.path) since it was converted; \(anew); to go on with"
                    + " Martlet's, move member away",
                exitCode: FatalExit.foreignDirectory.rawValue)
        }
        return false
    }

    /// Answers nil if `stop` comes first.
    func convert(_ server: ServerOptions, _ log: Logger, until stop: StopLatch) async throws
        -> ClusterLayout?
    {
        let lock = try DirectoryLock(path: directory.lockPath, holder: "martlet server")
        let scratch: String = directory.path + "/converting"
        Files.remove(scratch)
        defer {
            Files.remove(scratch)
            lock.release()
        }
        log.info("converting etcd's data in \(directory.path); etcd's files stay as they are")
        let etcd = EtcdDirectory(directory.path)
        let contents: EtcdDirectory.Contents
        do {
            contents = try await onThread { try etcd.read(scratch: scratch) }
        } catch {
            throw refusal("\(error)")
        }
        let planned: ClusterLayout = try plan(contents)
        let replica: ClusterLayout.Replica = try own(in: planned)
        let (staged, target): (String, String) = (
            scratch + "/replica", directory.replicaPath(replica.number)
        )
        guard try !Files.isPresent(ReplicaDirectory(target).identity) else {
            throw refusal("\(target) holds a replica; move it away")
        }
        try await onThread {
            try Files.ensureDirectory(staged, mode: 0o700)
            try ReplicaSeed.lay(
                snapshot: contents.snapshot, into: staged, layout: planned, replica: replica)
        }
        var answer: Bootstrap.Outcome? = .begins
        if planned.replicas.count > 1 {
            var asking: ClusterLayout = planned
            asking.clusterID = contents.fingerprint
            do {
                answer = try await ask(asking, bringingDataIn: staged, server, log, until: stop)
            } catch let error as ReplicaFailure where error.fatalExit == .foreignDirectory {
                throw refusal(
                    "\(error) (here: revision \(contents.imported.revision)); start etcd again"
                        + " on all members, stop its clients, and stop all members together")
            }
        }
        guard let outcome = answer else { return nil }
        try Files.save(notePath, text: "\(contents.appliedIndex)\n", mode: 0o600)
        var layout: ClusterLayout = planned
        switch outcome {
        case .belongs(let clusterID): layout.clusterID = clusterID
        case .begins:
            // The layout first: a start that finds it without the replica converts again.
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
                number: layout.replicas.count + 1, memberID: member.id, host: url.address,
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
