import AgentCore
public import Basics
import Documents
import DriverClient
public import GateCalls
import Host
public import HostState
public import KubernetesClient
public import Logging
import NIOCore
import Objects
public import PodRuntime
import Reconciling
public import Resources
public import Store
package import Views
package import Volumes

/// The plugin that runs the pods bound to one node and says how they are.
public final class NodeAgent: Sendable {
    public struct Configuration: Sendable {
        public var nodeName: String
        /// The node's own directory.
        public var directory: String
        /// The folder that holds `pods`, `plugins`, `plugins_registry`, `device-plugins` and
        /// `pod-resources`. A hostPath at or under /var/lib/kubelet resolves into it.
        public var kubeletRoot: String
        /// The folder that holds `pods` and `containers`. Nil puts it in the node's directory.
        public var logRoot: String?
        /// Nil serves no HTTPS port.
        public var port: KubeletPort?
        /// What `/metrics` shows beside the agent's own figures.
        package var metrics: (any MetricSource)?
        /// What hostPath volumes must not show.
        public var hiddenPaths: [String]
        /// Paths of the host that hostPath and local volumes reach under other names.
        package var extraMounts: [HostPathAlias] = []
        /// More labels for the Node object.
        public var labels: [(String, String)] = []
        /// On a joined host, has a server create the Node. Nil lets the agent create it.
        public var register: (@Sendable () async -> Void)?
        /// Nil gives pods the host's resolvers.
        public var clusterDNS: IPAddress?
        public var clusterDomain: String = "cluster.local"
        /// The ports of Martlet's processes on this host, which no pod gets as a host port.
        public var servedPorts: [HostPort] = []
        /// The Node's ExternalIPs.
        package var externalAddresses: [IPAddress] = []
        /// More annotations for the Node object, which are read anew for each report.
        package var annotations: @Sendable () -> [String: String] = { [:] }
        /// Whether containers wait until the network process has their NetworkPolicy rules.
        public var awaitsPolicies: @Sendable () -> Bool = { false }
        /// For ServiceAccount tokens.
        public var api: KubernetesClient?
        /// Nil writes statuses and the Lease as whole objects.
        public var gate: GateCaller?
        public var settings: NodeSettings = NodeSettings()
        /// How long the directory of a deleted volume stays in the trash.
        public var volumeTrashSeconds: UInt64 = 86_400
        public var log: Logger = .silent

        public init(nodeName: String, directory: String, hiddenPaths: [String]) {
            self.nodeName = nodeName
            self.directory = directory
            kubeletRoot = directory + "/kubelet"
            self.hiddenPaths = hiddenPaths
        }
    }

    private static let lastKnownFolder: String = "/last-known"

    let configuration: Configuration
    let store: any Store
    let runtime: any ContainerRuntime
    let access: ObjectAccess
    let mailbox = Mailbox<AgentMessage>()
    let events: AgentEvents
    let probes: ProbeRunner
    let facts: HostFacts
    let tokens: ServiceAccountTokens
    let nodeLogins: NodeLogins
    let extraMounts: [HostPathAlias]
    let storage: LocalStorage
    let reclaimer: VolumeReclaimer
    let drivers: NodeDrivers
    let crashGuard: CrashGuard
    /// The pods that have ended and hold no devices any more.
    let releasedPods: Watched<Set<String>> = Watched([])
    let mirrors: MirrorPods
    let addresses: PodAddresses
    private let failedRepairs: Locked<[String: String]> = Locked([:])
    let nodeState: Watched<NodeReporter.State> = Watched(NodeReporter.State())
    let sampler: UsageSampler
    let metrics = AgentMetrics()
    /// The uids of the pods that mount the kubelet's `pods` folder.
    let volumeReaders: Locked<Set<String>> = Locked([])
    let lastKnown: SavedPods
    /// The run-once containers that earlier agents began to start, by their pod's uid.
    let begun: [String: Set<String>]
    /// The stops for a restart that earlier agents have begun, by pod uid and container id.
    let stops: [String: [String: StopCause]]
    /// The containers that earlier agents saw end for good, by their pod's uid.
    let results: [String: [RuntimeContainer]]
    let isShutDown: Watched<Bool> = Watched(false)
    let privateImages: PrivateImages
    /// The loop's pods by uid, for monitoring and housekeeping.
    let knownPods: Locked<[String: Object]> = Locked([:])
    /// By the UID of a running pod.
    let connections: Locked<[String: ConnectionWatch]> = Locked([:])
    let sandboxOfPod = Locked<[String: String]>([:])

    /// Throws if the records of the node's pods, volumes and devices cannot be read.
    public init(_ configuration: Configuration, store: any Store, runtime: any ContainerRuntime)
        throws
    {
        self.configuration = configuration
        self.store = store
        self.runtime = runtime
        access = ObjectAccess(store: store, gate: configuration.gate, log: configuration.log)
        events = AgentEvents(store: store, nodeName: configuration.nodeName)
        probes = ProbeRunner(runtime: runtime, group: runtime.host.group)
        try? Files.makeDirectories(configuration.directory)
        lastKnown = SavedPods(
            directory: configuration.directory + Self.lastKnownFolder, log: configuration.log)
        var begun: [String: Set<String>] = [:]
        var stops: [String: [String: StopCause]] = [:]
        var results: [String: [RuntimeContainer]] = [:]
        for uid in try Files.directories(in: runtime.host.directory + "/pods") {
            let ended: [RuntimeContainer] = try runtime.host.pod(uid).results()
            if !ended.isEmpty { results[uid] = ended }
            let causes: [String: StopCause] = try runtime.host.pod(uid).stops()
            if !causes.isEmpty { stops[uid] = causes }
            let names: Set<String> = try runtime.host.pod(uid).begun()
            if !names.isEmpty { begun[uid] = names }
        }
        (self.begun, self.stops, self.results) = (begun, stops, results)
        privateImages = PrivateImages(nodeDirectory: runtime.host.directory)
        var facts = HostFacts.read(directory: configuration.directory)
        facts.hostIP = runtime.host.address
        facts.hostIPv6 = runtime.host.ipv6?.address.description ?? ""
        facts.settings = configuration.settings
        self.facts = facts
        nodeLogins = NodeLogins(
            kubeletRoot: configuration.kubeletRoot, settings: configuration.settings)
        let mounted = MountedDisks(file: configuration.directory + "/mount-points.json")
        extraMounts = configuration.extraMounts.map { $0.guarded(by: mounted) }
        addresses = PodAddresses(
            directory: RunFolder.path(ofNode: configuration.directory), runtime: runtime)
        mirrors = MirrorPods(access: access, nodeName: configuration.nodeName)
        tokens = ServiceAccountTokens { path, body in
            guard let api = configuration.api else {
                throw RuntimeError("Unavailable", "the agent has no API server")
            }
            return try await api.post(path, body)
        } onIssue: { [mailbox] in
            mailbox.post(.input(.nodeReport(.tokenIssued(at: $0))))
        }
        let host = DriverHost(
            nodeName: configuration.nodeName, kubeletRoot: configuration.kubeletRoot,
            bootID: facts.bootID, access: access, runtime: runtime.host
        ) { [events, knownPods] uid, reason, message in
            guard let uid, let pod: Object = knownPods.withLock({ $0[uid] }) else {
                return events.warnAboutNode(reason, message)
            }
            events.record(PodEvent(reason, message, isWarning: true), pod: pod)
        }
        drivers = try NodeDrivers(host, tokens: tokens) { [mailbox] in
            mailbox.post(.input(.upkeepDue($0)))
        }
        sampler = UsageSampler(
            runtime: runtime, nodeName: configuration.nodeName, external: drivers.volumes)
        storage = LocalStorage(access: access, host: runtime.host, nodeName: configuration.nodeName)
        reclaimer = VolumeReclaimer(
            storage, retentionSeconds: configuration.volumeTrashSeconds, log: configuration.log)
        crashGuard = CrashGuard(
            directory: configuration.directory, name: "agent", log: configuration.log)
    }

    /// Replaces `Configuration.volumeTrashSeconds`.
    package func setVolumeTrash(seconds: UInt64, followsHistory: Bool) {
        reclaimer.setRetention(seconds: seconds, followsHistory: followsHistory)
    }

    /// A sentence for each piece of the pods' network that cannot be repaired at present.
    package var networkFailures: [String] { failedRepairs.withLock { $0.values.sorted() } }

    /// Sets a further condition of the Node, or removes it. Only a change causes a write.
    package func setCondition(_ type: String, to condition: CoreV1.NodeCondition?) {
        nodeState.update { $0.measured[type] = condition?.json ?? JSON.null }
    }

    /// Runs until the task is cancelled; pods run on after it.
    public func run() async {
        runtime.setEventHandler { [mailbox, events, failedRepairs] event in
            switch event {
            case .containerExited(let container):
                mailbox.post(.input(.report(uid: container.sandbox, .containerExited(container))))
            case .sandboxLost(let uid): mailbox.post(.input(.report(uid: uid, .sandboxLost)))
            case .warning(let reason, let message): events.warnAboutNode(reason, message)
            case .networkRepair(let piece, let failure):
                failedRepairs.withLock { $0[piece] = failure }
            }
        }
        let reporter = NodeReporter(
            access: access, nodeName: configuration.nodeName, facts: facts, state: nodeState,
            runtime: runtime, storageDirectory: storage.directory, labels: configuration.labels,
            externalAddresses: configuration.externalAddresses,
            register: configuration.register, annotations: portAnnotations, events: events)
        let watcher = PodWatcher(
            store: store, nodeName: configuration.nodeName, mailbox: mailbox, mirrors: mirrors,
            isServerAway: lastKnown.isServerAway, onList: addresses.holdBack)
        await addresses.holdBack(of: lastKnown.pods)
        await withTaskCancellationHandler {
            await withDiscardingTaskGroup { group in
                makeKubeletFolders()
                group.addTask { await self.checkExtraMounts() }
                group.addTask { await self.keepPort() }
                events.recordAboutNode(PodEvent("Starting", "Starting the node agent."))
                group.addTask { await reporter.run() }
                group.addTask { await self.events.followCordons(self.nodeState) }
                var manifests = ManifestDirectory(
                    path: manifestPath, nodeName: configuration.nodeName)
                readStaticPods(&manifests)
                group.addTask { [manifests] in
                    var manifests: ManifestDirectory = manifests
                    await self.periodically { self.readStaticPods(&manifests) }
                }
                group.addTask { await watcher.run() }
                group.addTask { await self.followNode() }
                group.addTask { await self.lastKnown.run() }
                group.addTask { await self.mirrors.run() }
                group.addTask { await self.addresses.run { self.knownPods.withLock { $0 } } }
                group.addTask { await self.measureNode() }
                group.addTask { await self.watchConnections() }
                group.addTask { await self.events.run() }
                group.addTask { await self.runtime.monitor() }
                group.addTask { await self.reclaimVolumes() }
                group.addTask { await self.runDrivers() }
                await loop(&group)
                group.cancelAll()
                events.stop()
            }
        } onCancel: {
            mailbox.post(.cancelled)
        }
    }

    var manifestPath: String {
        configuration.settings.manifestDirectory ?? configuration.directory + "/manifests"
    }

    private func readStaticPods(_ manifests: inout ManifestDirectory) {
        let pods: [Object] = manifests.read { problem in
            configuration.log.warning(problem)
            events.warnAboutNode("InvalidStaticPod", problem)
        }
        post(.staticPods(pods, isComplete: manifests.isComplete))
    }

    /// Ends every pod of this node, with a short grace, and forgets none: they start again with
    /// the next agent. Call while `run()` runs; answers when they have ended.
    public func stopPods() async {
        await withCheckedContinuation { mailbox.post(.stopPods($0)) }
        // A start may have been left between two of its steps.
        for pod in currentPods { await unpinAll(of: pod) }
        try? await runtime.host.blocking { [configuration] in
            try Self.dropMounts(
                directory: configuration.directory, kubeletRoot: configuration.kubeletRoot)
        }
    }

    /// Ends every pod of a node that has been removed from its cluster, and forgets them, so that
    /// none starts again without a server. Call while `run()` runs. It gives up after a minute.
    public func leaveCluster() async {
        post(.stopping)
        do {
            try await onThread { [lastKnown] in try lastKnown.erase() }
        } catch {
            configuration.log.warning("cannot forget the saved pods: \(error)")
        }
        try? await abandonable(after: .seconds(60)) { await self.stopPods() }
    }

    /// Forgets the pods that are saved in a node's directory, while no agent runs there. Blocking.
    public static func forgetPods(directory: String) throws {
        try SavedPods(directory: directory + lastKnownFolder).erase()
    }
}
