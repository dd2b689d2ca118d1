import Health
import Host
import HostFiles
import Isolation
import NetworkFaults
import Server

extension ClusterHealth {
    /// A line on this host's network process, firewall and WireGuard peers, if there is something
    /// to say.
    static func networkCheck(_ hostFiles: StoredHost, after earlier: [Check]) async -> [Check] {
        let directory: DataDirectory = hostFiles.directory
        guard Files.exists(directory.pidPath(DataDirectory.networkName)) else { return [] }
        let report: NetworkReport =
            switch try? await onThread({ NetworkReportFile(directory).read() }) {
            case .running(_, let report)?: report
            case .failing(let state)?: NetworkReport([NetworkFault(processThat: state)])
            // The check of the processes and the agent tell of that.
            case .absent?, nil: NetworkReport([])
            }
        var problems: [String] = unpublished(report, after: earlier)
        var note: String?
        if NetworkSettings.isPrivileged, !directory.isIsolated {
            let hasServer = earlier.contains { ["api", "node"].contains($0.name) && $0.isHealthy }
            do {
                note = try await NetworkProcess(
                    hostFiles: hostFiles, kubernetes: KubernetesOptions(), link: nil
                ).check(readsNodes: hasServer, ingressPorts: report.ingressPorts)
            } catch {
                problems.append(HostError(wrapping: error).message)
            }
        }
        return [Check("network", problems, else: note)].compactMap { $0 }
    }

    /// The first few causes that no server has told of, because they are new or none answers.
    private static func unpublished(_ report: NetworkReport, after earlier: [Check]) -> [String] {
        var seen: Set<String> = []
        return (report[.policies].faults + report[.host].faults).filter { fault in
            seen.insert(fault.message).inserted
                && !earlier.contains { !$0.isHealthy && $0.detail.contains(fault.message) }
        }.prefix(5).map { fault in
            guard fault.area == .policies else { return fault.message }
            let name: String? = fault.subjects.first.map {
                "networkpolicy/\($0.name) in \($0.namespace) is"
            }
            return "\(name ?? "NetworkPolicies are") not enforced: \(fault.message)"
        }
    }
}
