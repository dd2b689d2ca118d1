package import Basics
import Host
package import Objects
import Raft
package import ReplicaCore

/// What one server tells the cluster's hosts: docs/internals/formats/health.md.
package struct HealthReport: Codable, Sendable {
    package struct Member: Codable, Sendable {
        package let name: String
        package let isVoter: Bool
        /// Why a quorum cannot count on it.
        package let problem: String?
    }

    package struct Area: Codable, Sendable {
        package let count: Int
        package let problems: [String]
        package let summary: String?
    }

    /// Empty on an external etcd.
    package var members: [Member] = []
    package var alarms: [String] = []
    /// By `ClusterFaults.Area`.
    package var areas: [String: Area] = [:]
    /// Says which stored objects `areas` leaves out, because they cannot be decoded.
    package var unreadable: String?
    /// One sentence for each OIDC provider whose keys this server cannot read.
    package var providers: [String]?
    /// Why the report is incomplete.
    package var failure: String?

    package init() {}

    /// Judges the members as `martlet store status` does.
    package mutating func add(_ survey: MemberSurvey) {
        var endpoint = EndpointStatus(address: "")
        (endpoint.report, endpoint.peers) = (survey.own, survey.answers)
        let overview = StoreOverview([endpoint])
        members = overview.members.map { member in
            let (verdict, text) = overview.state(of: member)
            // A member that answers and is heard knows its own trouble.
            let isHeard = overview.entries(member.id).contains(where: \.isHeard)
            let isReached = isHeard || member.id == overview.leaderID
            let hint = " (if it runs, a firewall may block TCP port \(member.peerPort))"
            return Member(
                name: member.name, isVoter: overview.newest?.membership.isVoter(member.id) == true,
                problem: verdict == .failed ? text + (isReached ? "" : hint) : nil)
        }
    }

    /// Of the findings that are not about nodes or policies it takes only the number, because a
    /// host may not read their objects.
    package mutating func add(_ faults: ClusterFaults) {
        for area in ClusterFaults.Area.allCases {
            var problems = faults.problems(area)
            let count = problems.count
            if count > 0, ![.nodes, .probes, .enforcement, .clocks].contains(area) {
                problems = [counted(count, "fault") + "; run `martlet status` on a server"]
            }
            areas[area.rawValue] = Area(
                count: count, problems: problems, summary: faults.summary(area))
        }
    }

    /// Takes only the number of keys of each kind, because a host may not read their names.
    package mutating func add(unreadable keys: [ResourceKind: Set<Bytes>]) {
        let counts = keys.filter { !$0.value.isEmpty }.sorted { $0.key.kind < $1.key.kind }
            .map { counted($0.value.count, $0.key.kind) }
        guard !counts.isEmpty else { return }
        unreadable =
            "the checks leave out \(counts.joined(separator: ", ")) that cannot be decoded"
            + "; run `martlet status` on a server"
    }

    func write(to text: inout MetricsText) {
        // A server that is cut off would blame all others.
        guard failure == nil else { return }
        for member in members where member.isVoter {
            let name = member.name.filter { !"\"\\".contains($0) && !$0.isNewline }
            text.sample(
                "martlet_store_voter_up", .gauge, "Whether a quorum can count on the voter.",
                labels: "member=\"\(name)\"", value: member.problem == nil ? "1" : "0")
        }
        for (name, area) in areas.sorted(by: { $0.key < $1.key }) {
            text.sample(
                "martlet_cluster_faults", .gauge, "Faults that a check of martlet status finds.",
                labels: "check=\"\(name)\"", value: "\(area.count)")
        }
    }
}
