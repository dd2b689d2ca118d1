package import AddressRecords
import Basics
import Documents
import Kinds
public import Logging
import ObjectCache
import Objects
public import PKI
public import PluginParameters
public import Reconciling
public import Store
public import Tokens

/// All controllers of the cluster: one view, one leader among the processes, one task.
public struct ControllerService: Sendable {
    public struct Configuration: Sendable {
        /// Published in every namespace as `kube-root-ca.crt`; nil for not at all.
        public var rootCertificatePEM: String?
        /// The URL that `kube-public/cluster-info` gives to joining kubelets.
        public var serverURL: String?
        /// Signs CertificateSigningRequests.
        public var authority: CertificateAuthority?
        /// Signs the tokens in ServiceAccount token Secrets.
        public var tokenKey: TokenKey?
        /// Those that only verify tokens.
        public var earlierTokenKeys: [TokenKey] = []
        public var environment = PluginEnvironment()
        /// Nil leaves Nodes without a `podCIDR`.
        public var podRanges: PodRanges?
        /// Whether a proxy answers on the node addresses.
        public var servesLoadBalancers: Bool = false
        /// Its Services get no node addresses.
        package var addressPool: PoolSource = .stored
        /// Opens the ports of a rootless cluster's LoadBalancers on its machine.
        package var openOnLoopback: LoopbackController.Opener?
        /// Without it, autoscalers report that they have no metrics.
        public var podMetrics: PodMetricsSource?
        /// Without it, there are no custom or external metrics, and the garbage collector leaves
        /// aggregated objects alone.
        public var aggregated: AggregatedClient?
        /// Whether the default StorageClass and its provisioner exist.
        public var providesLocalStorage: Bool = false
        /// Nodes that count as alive without a heartbeat, so that a plan need not simulate one.
        package var nodesPresumedAlive: Set<String> = []
        /// Those of other plugins, which need the same view and leader.
        public var guests: [any Reconciler] = []
        public var leaseSeconds: Int64 = 3
        public var log: Logger = .silent

        public init() {}
    }

    private let store: any Store
    private let configuration: Configuration

    public init(store: any Store, _ configuration: Configuration = Configuration()) {
        self.store = store
        self.configuration = configuration
    }

    /// Runs until the task is cancelled.
    public func run() async {
        await PluginHost(
            store: store, configuration: hostConfiguration, seed: .random(in: .min ... .max),
            reconcilers: { allReconcilers }
        ).run()
    }

    package var hostConfiguration: PluginHost.Configuration {
        var host = PluginHost.Configuration(
            plugin: "controllers", kinds: Kinds.all.filter { $0.custom == nil })
        // Tools that ignore the fields of controllers know them by this name.
        host.fieldManager = "kube-controller-manager"
        host.namesOnly = [.event]
        host.abridgement = .controllers
        host.pacesCostlyKeys = true
        host.leaseSeconds = configuration.leaseSeconds
        host.environment = configuration.environment
        host.log = configuration.log
        return host
    }

    package var allReconcilers: [any Reconciler] {
        let aggregated = AggregatedObjects()
        var all: [any Reconciler] = Self.reconcilers(
            rootCertificatePEM: configuration.rootCertificatePEM,
            aggregated: configuration.aggregated == nil ? nil : aggregated,
            nodes: NodeLifecycleController(presumedAlive: configuration.nodesPresumedAlive))
        if let client: AggregatedClient = configuration.aggregated {
            all.append(AggregatedCollector(aggregated, client: client, store: store))
        }
        all += configuredReconcilers + identityReconcilers + configuration.guests
        all += StorageControllers.reconcilers(localStorage: configuration.providesLocalStorage)
        return all.map { LoopBrake($0) }
    }

    private var identityReconcilers: [any Reconciler] {
        var all: [any Reconciler] = [ClusterRoleAggregator()]
        if let authority = configuration.authority {
            all.append(CertificateController(authority: authority))
        }
        if let key = configuration.tokenKey, let pem = configuration.rootCertificatePEM {
            all.append(
                TokenSecretController(
                    tokenKey: key, earlierKeys: configuration.earlierTokenKeys, authorityPEM: pem))
        }
        if let url = configuration.serverURL, let pem = configuration.rootCertificatePEM {
            all.append(BootstrapTokenController(authorityPEM: pem, server: url))
        }
        return all
    }

    private var configuredReconcilers: [any Reconciler] {
        let feed = MetricsFeed(usage: configuration.podMetrics, client: configuration.aggregated)
        var all: [any Reconciler] = [Autoscaler { feed.poll($0, $1) }]
        if let ranges = configuration.podRanges { all.append(PodRangeController(ranges)) }
        all += [ServiceCIDRController(), IPAddressController()]
        let opener: LoopbackController.Opener? = configuration.openOnLoopback
        all.append(LoopbackController(open: opener))
        if configuration.servesLoadBalancers {
            all.append(
                LoadBalancerController(
                    pool: configuration.addressPool, awaitsLoopback: opener != nil))
        }
        return all
    }

    /// The controllers in the order in which they see changes.
    public static func reconcilers(rootCertificatePEM: String? = nil) -> [any Reconciler] {
        reconcilers(
            rootCertificatePEM: rootCertificatePEM, aggregated: nil,
            nodes: NodeLifecycleController())
    }

    private static func reconcilers(
        rootCertificatePEM: String?, aggregated: AggregatedObjects?, nodes: NodeLifecycleController
    )
        -> [any Reconciler]
    {
        var all: [any Reconciler] = [
            SystemNamespaces(), NamespaceController(aggregated: aggregated),
            NamespaceObjects.serviceAccounts,
        ]
        if let rootCertificatePEM {
            all.append(NamespaceObjects.rootCertificates(rootCertificatePEM))
        }
        all += [
            DeploymentController(), ReplicaSetController(),
            GarbageCollector(aggregated: aggregated),
            nodes, TaintEvictionController(), PodCollector(),
            EndpointsController(), EndpointsMirror(), ResourceQuotaController(),
            DefinitionController(), NodeAnnouncer(),
        ]
        all += DeviceControllers.reconcilers
        return all + workloads
    }

    private static var workloads: [any Reconciler] {
        [
            ReplicaSetController(.replicationController, component: "replication-controller"),
            StatefulSetController(), DaemonSetController(), JobController(), JobPodReleaser(),
            CronJobController(), FinishedJobCollector(), FinishedPodCollector(),
            DisruptionController(), StaleDisruptionCleaner(),
        ]
    }
}
