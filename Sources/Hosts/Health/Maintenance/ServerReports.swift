package import Health
import Host
package import HostFiles

/// What the servers have told a joined host, as checks. It does no IO.
package struct ServerReports {
    private var report: HealthReport?
    private var problems: [String] = []
    private var providerProblems: [String] = []
    private var answering: Int = 0

    /// One without a name is the host's `--server`, which may have left the cluster.
    package init(_ answers: [(server: ServerAddress, Result<HealthReport, any Error>)]) {
        let named = answers.filter { !$0.server.name.isEmpty }
        for (server, answer) in named.isEmpty ? answers : named {
            let name = server.name.isEmpty ? server.description : server.name
            switch answer {
            case .success(let given):
                answering += 1
                if let failure = given.failure { problems.append("\(name): \(failure)") }
                providerProblems += (given.providers ?? []).map { "\(name): \($0)" }
                if report == nil || report?.failure != nil { report = given }
            case .failure(let error):
                problems.append(
                    "\(name) does not answer: \(error)"
                        + " (if it runs, a firewall may block TCP port \(server.port))")
            }
        }
    }

    /// The members that are cut off or out of service, by name.
    var failedMembers: [(name: String, line: String)] {
        (report?.members ?? []).compactMap { member in
            member.problem.map { (member.name, "\(member.name): \($0)") }
        }
    }

    package var servers: ClusterHealth.Check? {
        .init("servers", problems, else: "reaches " + counted(answering, "server"))
    }

    /// Each server reads the providers' keys itself, so all of them are heard.
    package var providers: ClusterHealth.Check? { .init("providers", providerProblems, else: nil) }

    /// For a host that cannot read the cluster itself. `ownPods` can name its own pods.
    func clusterChecks(ownPods: ClusterHealth.Check?) -> [ClusterHealth.Check] {
        let members = report?.members ?? []
        let learners = members.filter { !$0.isVoter }.map { "\($0.name) does not vote yet" }
        let faults = (report?.alarms ?? []) + [report?.unreadable].compactMap { $0 }
        let store = ClusterHealth.Check(
            "store", failedMembers.map(\.line) + learners + faults,
            else: members.isEmpty ? nil : counted(members.count, "member"))
        let areas = ClusterFaults.Area.allCases.map { area -> ClusterHealth.Check? in
            let told = report?.areas[area.rawValue]
            // Only a server sees the events that show a tenant's fault.
            if area == .sandboxes, told == nil || told?.count != 0 && ownPods?.isHealthy == false {
                return ownPods
            }
            return told.flatMap { .init(area.rawValue, $0.problems, else: $0.summary) }
        }
        return ([store] + areas).compactMap { $0 }
    }
}
