public import Basics
import Disks
import Glibc
import Keyspace
import ReplicaCore

extension Replica: MetricSource {
    public func write(to text: inout MetricsText) {
        let settings = configuration.settings
        settings.metrics.write(to: &text)
        settings.keyspace.metrics.write(to: &text)
        transport.write(to: &text)
        let status = status
        text.gauge(
            "etcd_server_has_leader", "Whether there is a leader.", status.leaderID != 0)
        text.gauge(
            "etcd_server_is_leader", "Whether this member leads.",
            status.leaderID != 0 && status.leaderID == status.memberID)
        text.gauge("etcd_server_is_learner", "Whether this member is a learner.", status.isLearner)
        text.sample(
            "etcd_server_id", .gauge, "This member's id, as a label.",
            labels: "server_id=\"\(String(status.memberID, radix: 16))\"", value: "1")
        text.gauge(
            "etcd_server_proposals_committed_total", "The last entry that is committed.",
            status.commitIndex)
        text.gauge(
            "etcd_server_proposals_applied_total", "The last entry that is applied here.",
            status.appliedIndex)
        text.sample(
            "martlet_cluster_version", .gauge,
            "The newest release whose formats the members may use.",
            labels: "cluster_version=\"\(status.clusterVersion)\"", value: "1")
        text.gauge("martlet_log_bytes", "Bytes of the log in use.", status.logBytes)
        if let keyspace { write(keyspace, to: &text) }
    }

    private func write(_ keyspace: Keyspace, to text: inout MetricsText) {
        let state = keyspace.state
        let usage = fileUsage(of: keyspace)
        // Not the file's size: etcd's alerts hold the total against the quota, which counts what is
        // in use, and would have free pages defragmented, which are used again.
        for name in [
            "mvcc_db_total_size", "debugging_mvcc_db_total_size", "mvcc_db_total_size_in_use",
        ] {
            text.gauge(
                "etcd_\(name)_in_bytes", "The part of the keyspace file that holds data.",
                usage.bytesInUse)
        }
        text.gauge(
            "martlet_store_file_bytes", "Size of the keyspace file, free pages included.",
            usage.bytes)
        let quota = configuration.settings.quotaBytes
        text.gauge(
            "etcd_server_quota_backend_bytes",
            "What the keyspace may take; without a quota, what the disk lets it take.",
            quota > 0 ? quota : UInt64(max(0, usage.bytes)) + freeBytes)
        text.gauge(
            "etcd_debugging_mvcc_current_revision", "The store's revision.", state.revision)
        text.gauge(
            "etcd_debugging_mvcc_compact_revision", "History is gone up to this revision.",
            state.compactRevision)
    }

    private var freeBytes: UInt64 {
        ReplicaDirectory.tightest(of: ReplicaDirectory(configuration.directory).disks)?.freeBytes
            ?? 0
    }
}
