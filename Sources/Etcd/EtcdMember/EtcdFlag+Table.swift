import Basics

extension EtcdFlag {
    /// Every flag of etcd 3.4 to 3.6, in the order of etcd's help, and `allow-plaintext`.
    public static let all: [EtcdFlag] = member + clustering + security + others

    public static func named(_ name: String) -> EtcdFlag? {
        all.first { $0.name == name || "experimental-\($0.name)" == name }
    }

    private static let bySize = "the log is truncated by size, not by entry count"
    private static let noBolt = "the keyspace is LMDB, and there is no such setting"
    private static let joining =
        "list the members with --initial-cluster; add members to an existing cluster"
        + " with `martlet store member add`"

    private static let member: [EtcdFlag] = [
        .handled("name", "the member's name"),
        .handled("data-dir", "data directory; by default NAME.etcd"),
        .refused("wal-dir", "log and keyspace are in --data-dir; link DATA-DIR elsewhere"),
        .ignored("snapshot-count", bySize),
        .handled("heartbeat-interval", "milliseconds; by default 50"),
        .handled(
            "election-timeout",
            "milliseconds, at least five heartbeats; by default 300, or 1000 with a slower"
                + " heartbeat"
        ),
        .ignored("initial-election-tick-advance", "elections begin at once", isSwitch: true),
        .handled("listen-peer-urls", "all https or all http"),
        .handled("listen-client-urls", "https, http, unix or unixs"),
        .handled("listen-client-http-urls", "more client ports; each serves both HTTP and gRPC"),
        .handled(
            "allow-plaintext",
            "Martlet's own: allows http beyond loopback for clients and peers; also counts beside"
                + " --config-file", isSwitch: true),
        .ignored("max-snapshots", bySize), .ignored("max-wals", bySize),
        .handled(
            "quota-backend-bytes",
            "limit on bytes in use; 0 raises NOSPACE only when the disk is nearly full. The alarm"
                + " clears when a tenth is free again"),
        .ignored("backend-bbolt-freelist-type", noBolt),
        .ignored("backend-batch-interval", "every batch of entries is one transaction"),
        .ignored("backend-batch-limit", "every batch of entries is one transaction"),
        .handled(
            "max-txn-ops",
            "up to \(Limits.transactionOperationsCeiling); by default"
                + " \(Limits.transactionOperationsMax)"),
        .handled(
            "max-request-bytes",
            "up to \(Limits.requestBytesCeiling); by default \(Limits.requestBytesMax). Heartbeats"
                + " wait behind large requests: beyond 10 MiB give a longer --election-timeout too,"
                + " unless network and disks are fast"),
        .handled(
            "max-concurrent-streams",
            "open requests per connection; by default limited by memory"),
        .ignored("grpc-keepalive-min-time", "pings are limited by rate"),
        .ignored("grpc-keepalive-interval", "TCP handles idle connections"),
        .ignored("grpc-keepalive-timeout", "TCP handles idle connections"),
        .ignored("raft-read-timeout", "TCP handles idle connections"),
        .ignored("raft-write-timeout", "TCP handles idle connections"),
        .ignored("socket-reuse-port", "one process listens on a port", isSwitch: true),
        .ignored("socket-reuse-address", "always on", isSwitch: true),
    ]

    private static let clustering: [EtcdFlag] = [
        .handled("initial-advertise-peer-urls", "one URL, that of --initial-cluster"),
        .handled("initial-cluster", "NAME=URL of every member, the same on all of them"),
        .handled(
            "initial-cluster-state",
            "new, or existing for a member added to a cluster"),
        .handled("initial-cluster-token", "used to derive cluster and member ids, as in etcd"),
        .handled("advertise-client-urls", "what `member list` shows"),
        .refused("discovery", joining), .refused("discovery-endpoints", joining),
        .refused("discovery-token", joining), .ignored("discovery-fallback", joining),
        .refused("discovery-proxy", joining), .refused("discovery-srv", joining),
        .refused("discovery-srv-name", joining),
        .ignored("discovery-dial-timeout", joining),
        .ignored("discovery-request-timeout", joining),
        .ignored("discovery-keepalive-time", joining),
        .ignored("discovery-keepalive-timeout", joining),
        .ignored("discovery-insecure-transport", joining, isSwitch: true),
        .ignored("discovery-insecure-skip-tls-verify", joining, isSwitch: true),
        .ignored("discovery-cert", joining), .ignored("discovery-key", joining),
        .ignored("discovery-cacert", joining), .ignored("discovery-user", joining),
        .ignored("discovery-password", joining),
        .ignored("strict-reconfig-check", "changes go through joint consensus", isSwitch: true),
        .ignored("pre-vote", "always on", isSwitch: true),
        .handled("auto-compaction-mode", "periodic or revision"),
        .handled(
            "auto-compaction-retention", "a duration such as 30m or 1h, or a number of revisions"),
        .refused("enable-v2", "there is no v2 API", isSwitch: true),
        .ignored("v2-deprecation", "there is no v2 store"),
    ]

    private static let security: [EtcdFlag] = [
        .handled(
            "cert-file", "client port certificate (PEM); reloaded when replaced"),
        .handled("key-file", "its private key (PEM)"),
        .ignored("client-cert-file", "a member makes no calls to its own client port"),
        .ignored("client-key-file", "a member makes no calls to its own client port"),
        .handled(
            "client-cert-auth", "require client certificates; the common name is the user",
            isSwitch: true),
        .handled(
            "trusted-ca-file",
            "client CA (PEM); setting it requires client certificates"),
        .refused("client-crl-file", "issue short-lived certificates instead"),
        .refused("client-cert-allowed-hostname", "use a dedicated CA for store clients"),
        .refused(
            "auto-tls", "`martlet up` creates CAs and certificates", isSwitch: true),
        .handled(
            "peer-cert-file",
            "peer server and client certificate (PEM); reloaded when replaced"),
        .handled("peer-key-file", "its private key (PEM)"),
        .refused("peer-client-cert-file", "--peer-cert-file is used in both directions"),
        .refused("peer-client-key-file", "--peer-key-file is used in both directions"),
        .ignored("peer-client-cert-auth", "always on with peer TLS", isSwitch: true),
        .handled("peer-trusted-ca-file", "peer CA (PEM)"),
        .refused("peer-cert-allowed-cn", "use a dedicated CA for peers"),
        .refused("peer-cert-allowed-hostname", "use a dedicated CA for peers"),
        .refused(
            "peer-auto-tls", "`martlet up` creates CAs and certificates", isSwitch: true),
        .ignored("self-signed-cert-validity", "no certificate is made"),
        .refused("peer-crl-file", "issue short-lived certificates instead"),
        .handled("cipher-suites", "for clients on TLS 1.2; RC4, 3DES and CBC_SHA256 are left out"),
        .handled("tls-min-version", "for clients; peers always use TLS 1.3"),
        .handled("tls-max-version", "for clients"),
        .ignored("cors", "no CORS headers are sent"),
        .refused("host-whitelist", "the Host header is not checked; use TLS", harmless: ["*"]),
        .handled(
            "auth-token",
            "simple, or jwt,sign-method=ES256,priv-key=FILE,pub-key=FILE,ttl=5m; with pub-key alone"
                + " tokens are verified but not issued"),
        .ignored("bcrypt-cost", "always 10"),
        .handled("auth-token-ttl", "idle seconds before a simple token expires; by default 300"),
    ]

    private static let others: [EtcdFlag] = [
        .ignored("enable-pprof", "use perf", isSwitch: true),
        .ignored("metrics", "all metrics are always on, including call histograms"),
        .handled("listen-metrics-urls", "serves only /metrics and health, also in plaintext"),
        .ignored("logger", "one line for each event on standard error"),
        .ignored("log-outputs", "the log goes to standard error"),
        .ignored("log-output", "the log goes to standard error"),
        .ignored("log-package-levels", "use --log-level"),
        .ignored("debug", "use --log-level", isSwitch: true),
        .ignored("log-level", "as a variable; the flag itself takes effect"),
        .ignored("log-format", "as a variable; the flag itself takes effect"),
        .ignored("enable-log-rotation", "the log goes to standard error", isSwitch: true),
        .ignored("log-rotation-config-json", "the log goes to standard error"),
        .ignored("enable-distributed-tracing", "there are no traces", isSwitch: true),
        .ignored("distributed-tracing-address", "there are no traces"),
        .ignored("distributed-tracing-service-name", "there are no traces"),
        .ignored("distributed-tracing-instance-id", "there are no traces"),
        .ignored("distributed-tracing-sampling-rate", "there are no traces"),
        .refused("proxy", "there is no v2 proxy", harmless: ["off"]),
        .ignored("proxy-failure-wait", "there is no v2 proxy"),
        .ignored("proxy-refresh-interval", "there is no v2 proxy"),
        .ignored("proxy-dial-timeout", "there is no v2 proxy"),
        .ignored("proxy-write-timeout", "there is no v2 proxy"),
        .ignored("proxy-read-timeout", "there is no v2 proxy"),
        .ignored("initial-corrupt-check", "everything is checked as it is read", isSwitch: true),
        .handled("corrupt-check-time", "as Martlet's own --corrupt-check-time"),
        .ignored("compact-hash-check-enabled", "replicas compare hashes", isSwitch: true),
        .ignored("compact-hash-check-time", "replicas compare hashes"),
        .ignored("enable-grpc-gateway", "always on", isSwitch: true),
        .refused("enable-v2v3", "there is no v2 API"),
        .ignored("enable-lease-checkpoint", "always on", isSwitch: true),
        .ignored("enable-lease-checkpoint-persist", "always on", isSwitch: true),
        .ignored("compaction-batch-limit", "compaction runs between writes"),
        .ignored("compaction-sleep-interval", "compaction runs between writes"),
        .ignored(
            "peer-skip-client-san-verification", "only the CA and member name are checked",
            isSwitch: true),
        .handled("watch-progress-notify-interval", "at least 100ms; by default 10m"),
        .ignored("warning-apply-duration", "see etcd_server_slow_apply_total"),
        .ignored("warning-unary-request-duration", "see grpc_server_handling_seconds"),
        .ignored("max-learners", "learners are unlimited"),
        .ignored("memory-mlock", "mapped pages may be evicted", isSwitch: true),
        .ignored("snapshot-catchup-entries", bySize),
        .ignored("stop-grpc-service-on-defrag", "defragmenting stops nothing", isSwitch: true),
        .ignored("feature-gates", "there are no gates"),
        .ignored("downgrade-check-time", "downgrades are not supported"),
        .ignored("next-cluster-version-compatible", "downgrades are not supported", isSwitch: true),
        .ignored("wait-cluster-ready-timeout", "the ports open at once"),
        .ignored("txn-mode-write-with-shared-buffer", noBolt, isSwitch: true),
        .ignored("bootstrap-defrag-threshold-megabytes", "free pages are used again"),
        .refused("force-new-cluster", "use `martlet store recover`", isSwitch: true),
        .refused("unsafe-no-fsync", "an acknowledged write is durable", isSwitch: true),
        .handled("config-file", "YAML; as in etcd, flags and variables are then ignored"),
    ]
}
