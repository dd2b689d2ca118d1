import HostFiles

extension HostSetting {
    /// The settings of the replicas, and those of an external etcd in their place.
    static let ofStore: [HostSetting] = section(
        .store,
        voter.map { $0.of(.only(.server)).needs(.replica) }
            + replicas.map { $0.of(.servers).needs(.replica) } + external.map { $0.of(.servers) })

    private static let voter: [HostSetting] = [
        HostSetting(
            "witness", \.options.isWitness, .toggle,
            "Only vote and keep the data: serve no clients and run no pods."),
        HostSetting(
            "leader-priority", \.store.leaderPriority,
            .integer(0...100) { " is 0 to 100, not \($0)" },
            "0 to 100, by default 0. The healthy member with the highest number leads."),
    ]

    private static let replicas: [HostSetting] = [
        HostSetting(
            "read-leases", \.store.hasReadLeases, .toggle,
            "Let the leader serve reads for half an election timeout without contacting a quorum."
                + " Requires bounded clock drift. Set it on all replicas or none."),
        // This is etcd's name; there it is off by default.
        HostSetting(
            "corrupt-check-time", \.store.hashCheckSeconds,
            .seconds(zero: "0s") { _ in " is a time as 20s or 10m, or 0s for never" },
            "Interval between replica hash checks, such as 10m; 0s disables them."
        ).byDefault("20s"),
        HostSetting(
            "snapshot-every", \.store.snapshotSeconds,
            .seconds { _ in " is a time as 30s, 10m, 6h or 1d" },
            "Snapshot interval, such as 30s, 10m, 6h or 1d (default with --archive: 6h)."
        ).needs(.server),
        HostSetting(
            "snapshot-keep", \.store.snapshotsKept, .integer(1...Int.max) { _ in " is at least 1" },
            "Snapshots to keep."
        ).byDefault("10").needs(.server),
        HostSetting(
            "snapshot-dir", \.store.snapshotFolder, .path,
            "Directory for snapshots and archives (default: DATA-DIR/snapshots)."
        ).needs(.server, .snapshots),
        HostSetting(
            "archive", \.store.archives, .toggle,
            "Archive the log for point-in-time restore, back to the oldest retained snapshot."
        ).needs(.server),
    ]

    /// The help gives kube-apiserver's names for these in brackets.
    private static let external: [HostSetting] = [
        HostSetting(
            "store-endpoints", \.etcd.endpoints,
            .one({ [$0].commaSeparated.isEmpty ? nil : [$0].commaSeparated }) { _ in " is empty" },
            "Use an external etcd instead of replicas: comma-separated URLs, such as"
                + " https://10.0.0.1:2379 [--etcd-servers]."),
        HostSetting(
            "store-cacert", \.etcd.authorityPath, .path,
            "CA certificate for etcd, a PEM file [--etcd-cafile]."
        ).needs(.etcdTLS),
        HostSetting(
            "store-cert", \.etcd.certificatePath, .path,
            "Client certificate for etcd, a PEM file [--etcd-certfile]."
        ).needs(.etcdTLS),
        HostSetting(
            "store-key", \.etcd.keyPath, .path,
            "Key of that client certificate, a PEM file [--etcd-keyfile]."
        ).needs(.etcdTLS),
        HostSetting(
            "store-compaction-interval", \.store.compactionSeconds,
            .seconds(zero: "0") { _ in " is a time as 30s or 5m, or 0" },
            "Interval between etcd compactions, such as 5m; 0 disables them"
                + " [--etcd-compaction-interval]."
        ).byDefault("5m").needs(.etcd),
    ]
}

extension HostSpecification {
    fileprivate var etcd: ExternalStore {
        get { options.externalStore ?? ExternalStore(endpoints: []) }
        set { options.externalStore = newValue }
    }
}

extension StoreOptions {
    fileprivate var hashCheckSeconds: UInt64 {
        get { hashCheckMilliseconds / 1_000 }
        set { hashCheckMilliseconds = newValue * 1_000 }
    }
}
