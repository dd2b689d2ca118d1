public import Basics

/// What a keyspace has done, in etcd's names; it goes on when a snapshot replaces the keyspace.
public final class KeyspaceMetrics: MetricSource {
    let apply = Histogram(Histogram.doubling(from: 0.0001, count: 20))
    /// The same times: etcd's buckets, which dashboards count on, are twice as wide each.
    let applyFine = Histogram(Histogram.fine)
    let commit = Histogram(Histogram.doubling(from: 0.001, count: 14))
    let slowApplies = Counter()
    let puts = Counter()
    let putBytes = Counter()
    let deletes = Counter()
    let transactions = Counter()
    let ranges = Counter()
    let events = Counter()
    let leasesGranted = Counter()
    let leasesRevoked = Counter()
    let watchers = Gauge()
    let watchersBehind = Gauge()

    /// etcd warns of batches that take longer.
    private static let slowNanoseconds: UInt64 = 100_000_000

    public init() {}

    /// A batch was applied.
    func applied(
        _ batch: [AppliedEntry], _ changes: BatchEvents, began: MonotonicTime, ended: MonotonicTime
    ) {
        apply.observe(from: began, to: ended)
        applyFine.observe(from: began, to: ended)
        if ended.nanoseconds - began.nanoseconds > Self.slowNanoseconds { slowApplies.add() }
        for entry in batch {
            switch entry.command.unstamped {
            case .transaction(let request) where !request.isSimple: transactions.add()
            case .commit: transactions.add()
            case .leaseGrant: leasesGranted.add()
            case .leaseRevoke: leasesRevoked.add()
            default: break
            }
        }
        puts.add(changes.puts)
        putBytes.add(changes.putBytes)
        deletes.add(changes.deletes)
        events.add(changes.count)
    }

    /// A transaction was answered without the log.
    func read(_ request: TransactionRequest, ranges count: Int) {
        if !request.isSimple { transactions.add() }
        ranges.add(count)
    }

    public func write(to text: inout MetricsText) {
        text.histogram(
            "etcd_server_apply_duration_seconds",
            "Time to apply a batch of entries to the keyspace.",
            labels: "op=\"batch\",success=\"true\",version=\"v3\"", apply)
        text.histogram(
            "martlet_apply_duration_seconds",
            "etcd_server_apply_duration_seconds in finer buckets.", applyFine)
        text.histogram(
            "etcd_disk_backend_commit_duration_seconds",
            "Time to write the buffered changes to the keyspace file, and to sync it.", commit)
        text.counter(
            "etcd_server_slow_apply_total", "Batches that took over 100 ms.", slowApplies)
        for prefix in ["etcd_mvcc", "etcd_debugging_mvcc"] {
            text.counter("\(prefix)_put_total", "Keys put.", puts)
            text.counter("\(prefix)_delete_total", "Keys deleted.", deletes)
            text.counter(
                "\(prefix)_txn_total", "Transactions of several operations.", transactions)
            text.counter("\(prefix)_range_total", "Ranges read.", ranges)
        }
        text.gauge(
            "etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of the keys and values put.",
            putBytes.value)
        text.counter("etcd_debugging_mvcc_events_total", "Events that watchers may see.", events)
        text.gauge("etcd_debugging_mvcc_watcher_total", "Open watchers.", watchers.value)
        text.gauge(
            "etcd_debugging_mvcc_slow_watcher_total", "Watchers that wait for older events.",
            watchersBehind.value)
        text.gauge(
            "etcd_debugging_mvcc_pending_events_total",
            "Events that wait for a slow watcher: none, watchers are pulled.", 0)
        text.counter("etcd_debugging_lease_granted_total", "Leases granted.", leasesGranted)
        text.counter(
            "etcd_debugging_lease_revoked_total", "Leases that ended.", leasesRevoked)
    }
}

extension TransactionRequest {
    /// Whether this is what one Put, DeleteRange or Range makes.
    fileprivate var isSimple: Bool {
        compares.isEmpty && failure.isEmpty && success.count == 1
    }
}
