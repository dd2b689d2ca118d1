public import Basics
public import HTTP
public import LocalStore
import NIOCore
public import Store

/// etcd's v3 gRPC services over any `Store`.
public enum EtcdAPI {
    /// What the services say they are; Martlet's own version goes beside it.
    public static let etcdVersion = "3.7.0"

    /// How often etcd tells quiet watchers how far they are.
    public static let progressNotify: UInt64 = 600_000

    /// Puts every service on a router, and Martlet's own `Commit` beside them.
    public static func register(
        on router: inout GRPCRouter, store: any Store, limits: RequestLimits = RequestLimits()
    ) {
        register(
            on: &router, AccessControl(store, nil), HeaderSource(store), limits,
            progressNotify)
    }

    /// The same for callers who each see a store of their own, which `gate` gives for a call.
    /// `store` answers what is the same for all of them, such as the status.
    public static func register(
        on router: inout GRPCRouter, store: any Store,
        gate: @escaping @Sendable (GRPCContext) -> any Store
    ) {
        register(
            on: &router, AccessControl(store, nil, gate: gate), HeaderSource(store),
            RequestLimits(), progressNotify)
    }

    private static func register(
        on router: inout GRPCRouter, _ access: AccessControl, _ headers: HeaderSource,
        _ limits: RequestLimits, _ progressMilliseconds: UInt64, admin: (any StoreAdmin)? = nil
    ) {
        let store = access.whole
        KVService(access: access, headers: headers, limits: limits).register(on: &router)
        WatchService(
            access: access, headers: headers, messageBytesMax: router.messageBytesMax,
            progressInterval: .milliseconds(Int64(clamping: progressMilliseconds))
        ).register(on: &router)
        LeaseService(store: store, access: access, headers: headers).register(on: &router)
        ClusterService(store: store, access: access, headers: headers, admin: admin)
            .register(on: &router)
        LockService(store: store, access: access, headers: headers).register(on: &router)
        ElectionService(store: store, access: access, headers: headers, limits: limits)
            .register(on: &router)
        HealthService(store: store).register(on: &router)
        CommitService(store: store, access: access).register(on: &router)
    }

    /// The store's client port: gRPC, and `/health`, `/version` and `/metrics` beside it. With
    /// `admin`, Martlet's own maintenance calls too; with `auth`, users and roles.
    ///
    /// - Parameters:
    ///   - authOptions: Who callers are.
    ///   - limits: How much they may ask for at once.
    ///   - electionMilliseconds: How long a leader may be unknown before that is an event.
    ///   - progressMilliseconds: How often quiet watchers that asked for it are told how far they
    ///     are.
    ///   - metrics: What `/metrics` shows beside the port's own counts.
    ///   - revisionTimes: Gives the member's record of when it saw which revision.
    public static func handler(
        store: any Store, admin: (any StoreAdmin)? = nil, auth: (any StoreAuth)? = nil,
        authOptions: EtcdAuthOptions = EtcdAuthOptions(), limits: RequestLimits = RequestLimits(),
        electionMilliseconds: UInt64 = 300, progressMilliseconds: UInt64 = progressNotify,
        metrics: [any MetricSource] = [], revisionTimes: (@Sendable () -> Bytes)? = nil
    ) -> EtcdPort {
        let counts = EtcdPortMetrics()
        let gate = LeaderGate(store, electionMilliseconds: electionMilliseconds)
        var router = GRPCRouter(
            metrics: counts.grpc, gate: gate, requestBytesMax: limits.bytesMax)
        let access = AccessControl(store, auth, authOptions)
        let headers = HeaderSource(store)
        register(on: &router, access, headers, limits, progressMilliseconds, admin: admin)
        if let admin {
            AdminService.register(on: &router, admin: admin, access)
            MemberService(store: store, access: access, admin: admin).register(on: &router)
            DatabaseService(headers: headers, access: access, admin: admin).register(on: &router)
            HashService(headers: headers, access: access, admin: admin).register(on: &router)
        }
        if let revisionTimes {
            AdminService.register(on: &router, revisionTimes: revisionTimes, access)
        }
        if let auth {
            AuthService(auth: auth, access: access, headers: headers).register(on: &router)
        }
        return EtcdPort(
            router: router, store: store, admin: admin, counts: counts, metrics: metrics)
    }
}
