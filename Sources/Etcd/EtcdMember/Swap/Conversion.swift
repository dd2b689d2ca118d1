import Basics
import EtcdAPI
import Glibc
import Host
import Keyspace
import Logging
import MemberFiles
import NIOCore
import NIOPosix
import Processes
import Replica
import ReplicaCore
import ServerOptions

/// Makes a replica beside etcd's files, by taking the steps that `SwapRound` decides. It blocks.
struct Conversion {
    private typealias OwnData = Result<EtcdDirectory.Contents, any Error>

    /// Members that are started together find each other sooner.
    private static let patienceMilliseconds: UInt64 = 2_000

    private let member: EtcdMember
    private let server: ServerOptions
    private let log: Logger
    private let stop: StopLatch
    private let survey: EtcdDirectory.Survey
    private let stamp: EtcdDirectory.Stamp
    private let known: SwapMembers

    private var directory: DataDirectory { member.directory }
    private var folder: SwapFolder { SwapFolder(directory) }
    private var databasePath: String { EtcdDirectory(directory.path).databasePath }

    /// Writes the layout and the replica, unless `stop` comes first.
    static func run(
        _ member: EtcdMember, _ server: ServerOptions, _ log: Logger, until stop: StopLatch
    ) throws {
        let path: String = member.directory.path
        let lock = try DirectoryLock(path: member.directory.lockPath, holder: "martlet server")
        defer { lock.release() }
        log.info("converting etcd's data in \(path); etcd's files stay as they are")
        let etcd = EtcdDirectory(path)
        do {
            try etcd.whileStopped {
                let survey: EtcdDirectory.Survey = try etcd.survey()
                let conversion = Conversion(
                    member: member, server: server, log: log, stop: stop, survey: survey,
                    stamp: try etcd.stamp(), known: SwapMembers(survey, member))
                try refuse(conversion.known.mismatches + (try strayReplicas(in: member.directory)))
                while !stop.isRaised, try !conversion.attempt() {}
            }
        } catch let failure as ReplicaFailure {
            // Such as a port in use, which a restart may cure.
            throw failure
        } catch {
            throw HostError(
                "etcd's data in \(path) is not converted: \(error)",
                kind: .foreignDirectory)
        }
    }

    static func strayReplicas(in directory: DataDirectory) throws -> [String] {
        try Files.names(directory.path)
            .filter { $0.hasPrefix("replica-") && Int($0.trimmingPrefix("replica-")) != nil }
            .map { "\(directory.path)/\($0)" }
            .filter { try Files.isPresent(ReplicaDirectory($0).identity) }
            .map { "\($0) holds a replica; move it away" }
    }

    private static func refuse(_ obstacles: [String]) throws {
        if !obstacles.isEmpty { throw HostError(obstacles.joined(separator: "\n")) }
    }

    /// Returns whether the conversion is finished.
    private func attempt() throws -> Bool {
        var report = SwapReport(stamp: stamp.text, end: survey.end)
        var own: OwnData?
        if let plan = try folder.plan(), plan.stamps[survey.memberID] == stamp.text {
            report.plan = plan
        } else {
            try folder.remove()
            try Files.ensureDirectory(folder.path, mode: 0o700)
            own = Result { try convertOwnData() }
            if case .success(let contents) = own { report.revision = UInt64(contents.revision) }
        }
        switch try meet(report, own) {
        case .begin(let plan): try begin(plan)
        case .awaitReplacement:
            log.warning(
                "the cluster has begun without this copy of etcd's data; if it has no quorum to"
                    + " replace this member, move cluster.json and replica-* away on every member")
            if case .success(let contents) = own {
                try QuotaAllowance(directory).write(
                    database: databasePath, bytesInUse: contents.bytesInUse)
            }
            let others: [ReplicaMember] = known.cluster.members.filter { $0.name != known.own.name }
            try EtcdFilesNote(directory).write(stamp)
            try directory.write(layout(others + [known.own], isBootstrapped: true))
        case .leave:
            try folder.remove()
            throw HostError("this member was removed from its cluster")
        case .discard:
            log.info("another member's data has changed; comparing the logs again")
            try folder.remove()
            return false
        default: return false
        }
        return true
    }

    private func convertOwnData() throws -> EtcdDirectory.Contents {
        do {
            try Self.refuse(known.obstacles)
            return try EtcdDirectory(directory.path).convert(survey, scratch: folder.path)
        } catch {
            log.warning("this member's own data is not usable: \(error)")
            throw error
        }
    }

    /// Holds the peer port until a step ends the meeting. Nil if `stop` does.
    private func meet(_ report: SwapReport, _ own: OwnData?) throws -> SwapRound.Step? {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        defer { group.shutdownGracefully { _ in } }
        var configuration = ReplicaConfiguration(
            directory: folder.replica, clusterID: survey.clusterID, name: known.own.name,
            members: [], tls: server.peerTLS, group: group, seed: 0)
        configuration.peerListeners = server.peerListeners
        let peers = try SwapPeers(configuration, as: known.own, report, folder)
        defer { peers.close() }
        let start = MonotonicTime.now()
        var told: String = ""
        while !stop.isRaised {
            let round: SwapRound = peers.round(with: known.cluster.members)
            let waited: UInt64 = MonotonicTime.now().milliseconds(since: start)
            switch round.step(of: survey.memberID, members: known.cluster.members) {
            case .propose:
                guard let own else { return .discard }
                try peers.hold(try propose(try own.get(), round))
            case .adopt(let plan):
                let source: String = plan.cluster.member(plan.source)?.shownName ?? ""
                log.info("\(source) has the newest log; fetching its data")
                if try peers.fetch(plan, isStopped: { stop.isRaised }) { try peers.hold(plan) }
            case .wait(let awaited):
                let text: String = Self.text(awaited, round, peers.silences)
                guard text != told, waited >= Self.patienceMilliseconds else { break }
                log.info("the conversion needs all members; it waits for \(text)")
                told = text
            case let last:
                if case .success(let contents) = own { Files.remove(contents.snapshot) }
                return last
            }
            usleep(UInt32(min(500, 20 + waited / 10)) * 1_000)
        }
        return nil
    }

    private static func text(
        _ awaited: [ReplicaMember], _ round: SwapRound, _ silences: [UInt64: String]
    ) -> String {
        let silent: [ReplicaMember] = awaited.filter { round.reports[$0.id] == nil }
        let names: [String] = (silent.isEmpty ? awaited : silent).map {
            "\($0.shownName) at \($0.peerAddress)" + (silences[$0.id].map { " (\($0))" } ?? "")
        }
        return names.isEmpty ? "one whose log names this member" : names.joined(separator: ", ")
    }

    private func propose(_ contents: EtcdDirectory.Contents, _ round: SwapRound) throws -> SwapPlan
    {
        log.info("this member has the newest log, which ends at entry \(survey.end.index)")
        for note in known.notes + contents.notes { log.info("\(note)") }
        var plan = SwapPlan(source: survey.memberID, cluster: known.cluster, stamps: [:])
        for other in known.cluster.members {
            guard let report = round.reports[other.id] else { continue }
            plan.stamps[other.id] = report.stamp
            guard report.revision != 0, report.revision != contents.revision,
                report.end == survey.end
                    || report.end.term == survey.end.term && report.revision > contents.revision
            else { continue }
            let difference: String =
                "etcd's databases have diverged: \(other.shownName) comes to revision"
                + " \(report.revision), and this member to \(contents.revision)"
            guard report.revision < contents.revision else {
                throw HostError("\(difference); start etcd again, and replace this member")
            }
            log.warning("\(difference), which is taken")
        }
        try Files.rename(contents.snapshot, to: folder.snapshot)
        let status: SnapshotFile.Status = try SnapshotFile.status(folder.snapshot)
        (plan.bytes, plan.hash) = (status.bytes, status.hash)
        return plan
    }

    private func begin(_ plan: SwapPlan) throws {
        if let own = plan.cluster.member(survey.memberID), own.name != member.options.name {
            throw HostError(SwapMembers.mismatch(own))
        }
        var layout: ClusterLayout = layout(plan.cluster.members, isBootstrapped: false)
        let target: String = directory.replicaPath(try member.own(in: layout).number)
        Files.remove(folder.replica)
        try Files.ensureDirectory(folder.replica, mode: 0o700)
        try ReplicaOpening.seed(
            directory: folder.replica, snapshot: folder.snapshot, clusterID: survey.clusterID,
            name: member.options.name, members: layout.members,
            membership: plan.cluster.membership)
        try QuotaAllowance(directory).write(database: databasePath, replica: folder.replica)
        try EtcdFilesNote(directory).write(stamp)
        // The layout first: a start that finds it without the replica comes here again.
        try directory.write(layout)
        Files.remove(target)
        try Files.rename(folder.replica, to: target)
        try Files.sync(directory: directory.path)
        layout.isBootstrapped = true
        try directory.write(layout)
        let revision: Int64 = try SnapshotFile.header(folder.snapshot).revision
        log.info("converted etcd's data at revision \(revision)")
    }

    private func layout(_ members: [ReplicaMember], isBootstrapped: Bool) -> ClusterLayout {
        var layout = ClusterLayout(
            restoring: members.sorted { $0.name < $1.name }, clusterID: survey.clusterID,
            isPlaintext: !member.options.listenPeer.isSecure)
        layout.isBootstrapped = isBootstrapped
        return layout
    }
}
