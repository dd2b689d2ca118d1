import Basics
import EtcdAPI
import Host
import Keyspace
import Replica
import ReplicaCore

/// Exchanges reports and data with the other members of a conversion. Its methods block.
final class SwapPeers {
    private static let pieceBytes: Int = 4 << 20
    private static let askersMax: Int = 256

    private struct Shared {
        var report: SwapReport
        /// A member that is far behind learns of newer members by their questions.
        var askers: [UInt64: ReplicaMember] = [:]
    }

    private let clusterID: UInt64
    private let ownID: UInt64
    private let folder: SwapFolder
    private let meeting: PeerMeeting
    private let shared: Locked<Shared>
    /// The members of the plans in the last round.
    private var planned: [ReplicaMember] = []
    /// Where each member last answered.
    private var reached: [UInt64: ReplicaMember] = [:]
    /// Why members gave no report in the last round.
    private(set) var silences: [UInt64: String] = [:]

    init(
        _ configuration: ReplicaConfiguration, as own: ReplicaMember, _ report: SwapReport,
        _ folder: SwapFolder
    ) throws {
        let shared: Locked<Shared> = Locked(Shared(report: report))
        (clusterID, ownID) = (configuration.clusterID, own.id)
        (self.folder, self.shared) = (folder, shared)
        // Under the real id, a member with an empty directory would begin the cluster with these.
        let alias: UInt64 = ~clusterID
        var configuration: ReplicaConfiguration = configuration
        configuration.clusterID = alias
        meeting = try PeerMeeting(configuration, as: own) { hello in
            guard hello.clusterID == alias else { return [] }
            if hello.token > 0 {
                // No piece is empty, so the asker takes that for a failure.
                let offset = Int(clamping: hello.token - 1)
                let count: Int = SwapPeers.pieceBytes
                return (try? Files.readPart(folder.snapshot, at: offset, count: count)) ?? []
            }
            return shared.withLock {
                if $0.askers.count < SwapPeers.askersMax { $0.askers[hello.from.id] = hello.from }
                return $0.report.encoded()
            }
        }
    }

    func close() { meeting.close() }

    /// Stores the plan, and only then tells the others.
    func hold(_ plan: SwapPlan) throws {
        try folder.store(plan)
        shared.withLock { $0.report.plan = plan }
    }

    /// Asks these members, and every other one that has become known.
    func round(with members: [ReplicaMember]) -> SwapRound {
        let state: Shared = shared.withLock { $0 }
        var addresses: Set<String> = []
        let asked: [ReplicaMember] = (planned + members + Array(state.askers.values)).filter {
            $0.id != ownID && addresses.insert($0.peerAddress).inserted
        }
        var round = SwapRound()
        silences = [:]
        for (member, answer) in zip(asked, meeting.ask(asked)) {
            switch answer {
            case .failure(let error): silences[member.id] = error.description
            case .success(let said) where said.phase == .member && said.clusterID == clusterID:
                round.hasBegun = true
            case .success(let said):
                if said.clusterID == ~clusterID, let report = try? SwapReport(decoding: said.offer)
                {
                    (round.reports[said.memberID], reached[said.memberID]) = (report, member)
                } else {
                    silences[member.id] = "it has no data of this etcd, or runs another release"
                }
            }
        }
        round.reports[ownID] = state.report
        planned = round.reports.values.flatMap { $0.plan?.cluster.members ?? [] }
        return round
    }

    /// Copies the plan's data from its source. False if the transfer was cut off or damaged.
    func fetch(_ plan: SwapPlan, isStopped: () -> Bool) throws -> Bool {
        guard let source = reached[plan.source] else { return false }
        var offset: UInt64 = 0
        try ChunkedFile.save(folder.snapshot) {
            guard offset < plan.bytes, !isStopped(),
                case .success(let said) = meeting.ask([source], token: offset + 1).first,
                !said.offer.isEmpty
            else { return nil }
            offset += UInt64(said.offer.count)
            return said.offer
        }
        return try offset == plan.bytes && folder.hasData(of: plan)
    }
}
