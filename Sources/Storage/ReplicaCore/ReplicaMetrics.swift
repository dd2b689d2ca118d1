public import Basics

/// What a replica has done, in etcd's names where etcd has one.
public final class ReplicaMetrics: MetricSource {
    /// Time to write a batch of entries to the log; apart from the sync that follows.
    public let logAppend = Histogram(Histogram.doubling(from: 0.0001, count: 16))
    public let logSync = Histogram(Histogram.doubling(from: 0.001, count: 14))
    /// Both together.
    public let logWrite = Histogram(Histogram.fine)
    public let snapshotSave = Histogram(Histogram.doubling(from: 0.01, count: 17))
    let leaderChanges = Counter()
    let proposalsPending = Gauge()
    let proposalsFailed = Counter()
    public let proposalsRepeated: Counter = Counter()
    let readIndexesFailed = Counter()
    let slowReadIndexes = Counter()
    let heartbeatDelay = Histogram(Histogram.fine)
    let lateHeartbeats = Counter()
    let leasesRenewed = Counter()
    let leasesExpired = Counter()

    public init() {}

    func proposalBegan() { proposalsPending.add(1) }

    func proposalEnded(isFailed: Bool) {
        proposalsPending.add(-1)
        if isFailed { proposalsFailed.add() }
    }

    /// Late is one that comes when the next is due.
    func heartbeat(due: MonotonicTime, sent: MonotonicTime, interval milliseconds: UInt64) {
        heartbeatDelay.observe(from: due, to: sent)
        if sent.milliseconds(since: due) > milliseconds { lateHeartbeats.add() }
    }

    public func write(to text: inout MetricsText) {
        text.histogram(
            "etcd_disk_wal_fsync_duration_seconds", "Time to sync the log.", logSync)
        text.histogram(
            "martlet_log_append_duration_seconds", "Time to write a batch to the log, unsynced.",
            logAppend)
        text.histogram(
            "martlet_log_write_duration_seconds", "Time to write a batch to the log and sync it.",
            logWrite)
        text.histogram(
            "etcd_debugging_snap_save_total_duration_seconds", "Time to save a snapshot file.",
            snapshotSave)
        text.counter(
            "etcd_server_leader_changes_seen_total", "Leaders that this member has followed.",
            leaderChanges)
        text.gauge(
            "etcd_server_proposals_pending", "Writes that wait for their answer.",
            proposalsPending.value)
        text.counter(
            "etcd_server_proposals_failed_total", "Writes that were answered with an error.",
            proposalsFailed)
        text.counter(
            "martlet_proposals_repeated_total", "Writes that were proposed again to a new leader.",
            proposalsRepeated)
        text.counter(
            "etcd_server_read_indexes_failed_total",
            "Linearizable reads that got no answer in time.", readIndexesFailed)
        text.counter(
            "etcd_server_slow_read_indexes_total",
            "Linearizable reads that had to be asked for again.", slowReadIndexes)
        text.counter(
            "etcd_server_heartbeat_send_failures_total",
            "Heartbeats that this member, leading, sent late.", lateHeartbeats)
        text.histogram(
            "martlet_heartbeat_delay_seconds",
            "How long after they were due this member, leading, sent heartbeats.", heartbeatDelay)
        text.counter("etcd_debugging_lease_renewed_total", "Leases kept alive.", leasesRenewed)
        text.counter(
            "etcd_debugging_server_lease_expired_total", "Leases whose time was up.",
            leasesExpired)
    }
}
