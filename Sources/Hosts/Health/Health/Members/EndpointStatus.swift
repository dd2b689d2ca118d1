import Basics
import Documents
import EtcdAPI
import EtcdMessages
package import HTTP
import Raft
package import ReplicaCore

/// What one client port says about the store. It may be Martlet's, of any release, or etcd's.
package struct EndpointStatus: Sendable {
    /// No transport makes these codes by itself.
    private static let refusals: [GRPCStatus.Code] = [
        .invalidArgument, .unauthenticated, .permissionDenied, .failedPrecondition,
    ]

    /// `HOST:PORT`.
    package var address: String
    package var clusterID: UInt64 = 0
    /// Of the member behind the port; nil if it gave no status.
    package var report: MemberReport?
    /// What the member heard from its peers; nil if it cannot ask them.
    package var peers: [UInt64: MemberSurvey.Answer]?
    /// The errors and alarms in its status.
    package var remarks: [String] = []
    /// Why it gave no status or no list of members.
    package var failure: String?
    /// Whether that failure is the member's own word that it is out of service.
    package var isOutOfService: Bool = false
    /// Whether the member answered, but declined the request.
    package var isRefused: Bool = false
    /// Whether nothing listens on the port.
    package var isConnectionRefused: Bool = false

    package init(address: String) {
        self.address = address
    }

    /// Asks the only endpoint of `channel`, and closes that.
    package init(address: String, asking channel: GRPCChannel, seconds: Int64) async {
        self.address = address
        defer { channel.close() }
        do {
            let status: Bytes =
                try await channel.call("/etcdserverpb.Maintenance/Status", seconds: seconds).get()
            take(try StatusResponse(protobuf: status))
            let list: Bytes =
                try await channel.call("/etcdserverpb.Cluster/MemberList", seconds: seconds).get()
            take(try MemberListResponse(protobuf: list).members)
            switch await channel.call(AdminService.surveyPath, seconds: 10) {
            case .success(let bytes):
                let survey = try MemberSurvey(decoding: bytes)
                (report, peers) = (survey.own, survey.answers)
            case .failure(let status) where status.code == .unimplemented: break
            case .failure(let status):
                // A stalled core makes no report, but its member still knows why.
                let problem: Bytes? = try? await channel.call(AdminService.problemPath, seconds: 2)
                    .get()
                let said = String(decoding: problem ?? [], as: UTF8.self)
                let reason: String = await channel.reason(for: status)
                report?.problem = said.hasPrefix("stalled") ? said : "no report: \(reason)"
            }
        } catch let status as GRPCStatus {
            let reason: String = await channel.reason(for: status)
            (failure, isOutOfService) = (reason, status == .tryElsewhere)
            if isOutOfService { report?.problem = reason }
            isRefused = Self.refusals.contains(status.code)
            isConnectionRefused = status.isConnectionRefused
        } catch {
            failure = "its answer is invalid: \(error)"
        }
    }

    private mutating func take(_ status: StatusResponse) {
        var own = MemberReport()
        own.memberID = status.header.memberID
        own.leaderID = status.leaderID
        own.term = status.raftTerm
        own.commitIndex = status.raftIndex
        own.appliedIndex = status.raftAppliedIndex
        own.revision = UInt64(clamping: status.header.revision)
        own.fileBytes = UInt64(clamping: status.fileBytes)
        if status.isLearner, own.memberID != 0 {
            own.membership = Membership(voters: [], learners: [own.memberID])
        }
        (clusterID, report, remarks) = (status.header.clusterID, own, status.errors)
    }

    private mutating func take(_ listed: [MemberMessage]) {
        var seen: Set<UInt64> = [0]
        let members: [MemberMessage] = listed.filter { seen.insert($0.id).inserted }
        report?.membership = Membership(
            voters: members.filter { !$0.isLearner }.map(\.id),
            learners: members.filter(\.isLearner).map(\.id))
        report?.entries = members.map { member in
            let peer: PeerAddress? = member.peerURLs.first.flatMap { PeerAddress(url: $0) }
            return MemberReport.Entry(
                ReplicaMember(
                    id: member.id, name: member.name, peerHost: peer?.host ?? "",
                    peerPort: peer?.port ?? 0, clientURLs: member.clientURLs))
        }
    }
}
