import Basics
import Destinations
import HostFiles
import Replica
import ReplicaCore
import Store

/// What an operator's alerts watch: backups, certificates, alarms and the quorum.
struct UpkeepMetrics: MetricSource {
    private static let refreshMilliseconds: UInt64 = 60_000

    let directory: DataDirectory
    let replica: Replica
    let backups: BackupService?
    private let certificates: Locked<(until: MonotonicTime, files: [StoredCertificate])?> =
        Locked(nil)

    func write(to text: inout MetricsText) {
        backups?.writeMetrics(to: &text)
        let status: ReplicaStatus = replica.status
        text.gauge(
            "martlet_store_voters", "Members that vote.",
            status.members.count { !status.learners.contains($0.id) })
        // kube-prometheus drops the `etcd_server_*` series from what it reads on the API port.
        text.gauge(
            "martlet_store_in_quorum", "Whether this member votes and has a leader.",
            status.leaderID != 0 && !status.isLearner)
        for (kind, label) in [(AlarmChange.Kind.noSpace, "NOSPACE"), (.corrupt, "CORRUPT")] {
            text.sample(
                "martlet_store_alarms", .gauge, "Members that have raised the alarm.",
                labels: "type=\"\(label)\"", value: "\(status.alarms.count { $0.kind == kind })")
        }
        for file in certificateFiles() {
            guard let expires = file.summary?.expires else { continue }
            let name: String = file.name.filter { !"\"\\".contains($0) && !$0.isNewline }
            text.sample(
                "martlet_certificate_expiration_timestamp_seconds", .gauge,
                "When a certificate in the data directory expires.", labels: "file=\"\(name)\"",
                value: "\(expires.seconds)")
        }
    }

    private func certificateFiles() -> [StoredCertificate] {
        if let known = certificates.withLock({ $0 }), .now() < known.until { return known.files }
        let files: [StoredCertificate] = (try? StoredCertificate.all(in: directory)) ?? []
        certificates.withLock {
            $0 = (.now().advanced(milliseconds: Self.refreshMilliseconds), files)
        }
        return files
    }
}
