import Addresses
package import Backup
import Basics
import Catalogue
import Glibc
import Host
package import HostFiles
import Keyspace
import Raft
import ReplicaCore
import Supervisor
import WriteAheadLog

/// Makes a new cluster of one surviving replica, in the same data directory.
package struct ClusterRecovery {
    package struct Outcome {
        package var recovered: Recovery.Recovered
        package var survivor: Int
        package var layout: ClusterLayout
        /// The folder to which the old replicas were moved.
        package var aside: String
        package var revision: Int64
        package var isLocalCluster: Bool
    }

    private let dataDir: String
    /// Nil for the most up to date.
    package var replica: Int?
    /// Nil keeps the number.
    package var replicas: Int?
    package var committedOnly: Bool = false
    /// 0 for none, except on a joined host.
    package var bumpRevision: Int64 = BackupRank.lineRevisions

    package init(dataDir: String) { self.dataDir = dataDir }

    /// The nodes keep their pods and volumes. After a failure or a kill it can be run again.
    package func run() throws -> Outcome {
        let directory = DataDirectory(dataDir)
        let old = try directory.load().layout
        guard try directory.load().joined?.identity.role != .agent else {
            throw HostError("\(directory.path) belongs to an agent; run this on a server")
        }
        let lock = try DirectoryLock(path: directory.lockPath)
        defer { lock.release() }
        try ReplicaExchange(directory).undoInterrupted()
        let survivor = try chooseSurvivor(directory, old)
        let scratch = directory.path + "/recovering"
        Files.remove(scratch)
        defer { Files.remove(scratch) }
        try Files.ensureDirectory(scratch, mode: 0o700)
        var recovered = try Recovery(
            replica: directory.replicaPath(survivor), committedOnly: committedOnly
        ).run(scratch: scratch)
        let snapshot = try bumped(recovered, scratch)
        let layout = try newLayout(old, survivor)
        let staging = DataDirectory(scratch + "/cluster")
        try Files.ensureDirectory(staging.path, mode: 0o700)
        try ClusterSeed.lay(snapshot: snapshot.path, into: staging, layout: layout)
        try RuntimeIdentity.keep(in: directory, old)
        let aside: String = try ReplicaExchange(directory)
            .run(from: staging, old: old, new: try staging.load().layout)
        if let host = try directory.load().joined, host.isWitness {
            let stored = try StoredCluster(keyspace: scratch + "/keyspace")
            try InheritedSettings(directory: directory).refresh(from: stored)
            recovered.notes += try WitnessPromotion.run(in: directory, stored)
            let problem: String? = try directory.load().joined?.apiAddress.flatMap(
                Link.apiProblem)
            let url: String = "https://\(host.identity.address):\(host.apiPort)"
            recovered.notes += [problem, "restart each agent with --server \(url)"].compactMap {
                $0
            }
        }
        if !old.isStoreOnly {
            recovered.notes.append(
                "kubeconfigs from `martlet access grant` no longer work, because a revocation may"
                    + " have been lost; grant them again")
        }
        return Outcome(
            recovered: recovered, survivor: survivor, layout: layout, aside: aside,
            revision: snapshot.revision, isLocalCluster: isLocalCluster(layout))
    }

    private func bumped(
        _ recovered: Recovery.Recovered, _ scratch: String
    ) throws -> (path: String, revision: Int64) {
        // The other hosts run on, and must list again if they have seen revisions that are lost.
        let needsGap: Bool = bumpRevision == 0 && DataDirectory(dataDir).isJoinedHost
        let bumpRevision: Int64 = needsGap ? BackupRank.lineRevisions : bumpRevision
        var restore = Restore(source: recovered.path, archives: [], goal: .snapshot)
        restore.bumpRevision = bumpRevision
        restore.marksCompacted = bumpRevision > 0
        let folder = scratch + "/bumped"
        try Files.ensureDirectory(folder, mode: 0o700)
        let prepared = try SavedStore(restore).prepare(scratch: folder).prepared
        return (prepared.path, prepared.header.revision)
    }

    /// The replica whose log goes furthest.
    private func chooseSurvivor(
        _ directory: DataDirectory, _ layout: ClusterLayout
    ) throws -> Int {
        if let replica {
            _ = try layout.replica(replica)
            return replica
        }
        if directory.isJoinedHost { return 1 }
        var best: (term: UInt64, index: UInt64, number: Int)?
        var whole = 0
        var notes: [String] = []
        var members = layout.replicas.count
        for replica in layout.replicas {
            let path = directory.replicaPath(replica.number)
            guard !Files.exists(ReplicaDirectory(path).removal) else {
                members -= 1
                continue
            }
            guard !ReplicaDirectory(path).hasConflict else {
                throw HostError(
                    "\(replica.name) has committed writes that its leader lacked; choose the"
                        + " history that goes on with --replica N; docs/runbooks/corrupt-disk.md")
            }
            guard Files.exists(path + "/member"), Files.isDirectory(path + "/log") else { continue }
            do {
                let newest = try ReplicaDirectory(path).snapshotIndexes().last ?? 0
                let log = try ReplicaLog.scan(path + "/log", behind: newest)
                let last = log.entries.last
                let (term, index) = (last?.term ?? log.mark.term, last?.index ?? log.mark.index)
                whole += 1
                if best.map({ ($0.term, $0.index) < (term, index) }) ?? true {
                    best = (term, index, replica.number)
                }
            } catch {
                notes.append("\(replica.name): \(error)")
            }
        }
        guard let best else {
            throw HostError(
                (["no replica's folder in \(directory.path) can be read"] + notes)
                    .joined(separator: "; "))
        }
        guard whole <= members / 2 else {
            throw HostError(
                "\(whole) of \(members) replicas are here, a majority", remedy: .startWithMajority)
        }
        return best.number
    }

    private func isLocalCluster(_ layout: ClusterLayout) -> Bool {
        layout.holdsAllReplicas && !DataDirectory(dataDir).isJoinedHost
    }

    private func newLayout(
        _ old: ClusterLayout, _ survivor: Int
    ) throws(HostError) -> ClusterLayout {
        guard isLocalCluster(old) else { return try memberAlone(old, survivor) }
        let count = replicas ?? old.replicas.count
        let hosts = old.replicas.prefix(count).map(\.host)
        var shape = ClusterShape(
            replicaCount: count, hosts: hosts.count == count ? hosts : [],
            nodeCount: old.nodes.count, isStoreOnly: old.isStoreOnly, isPlaintext: old.isPlaintext)
        shape.keptNodes = old.nodes
        if let first = old.replicas.first {
            shape.storePort = first.storePort
            shape.apiPort = first.apiPort
        }
        var random = SystemRandomNumberGenerator()
        var layout = ClusterLayout.new(shape, random: &random)
        layout.kindLabels = old.kindLabels
        return layout
    }

    /// A member that etcd's flags describe goes on alone, under its name and at its addresses, so
    /// that it starts with the flags that it always had.
    private func memberAlone(
        _ old: ClusterLayout, _ survivor: Int
    ) throws(HostError) -> ClusterLayout {
        guard replicas ?? 1 == 1 else {
            throw HostError("a member that etcd's flags describe goes on alone: --replicas 1")
        }
        var member = try old.replica(survivor)
        member.number = 1
        member.memberID = .random(in: 1 ... .max)
        var layout = old
        layout.clusterID = .random(in: 1 ... .max)
        layout.replicas = [member]
        return layout
    }
}
