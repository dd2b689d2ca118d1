import APIServer
import Basics
import Credentials
package import Destinations
import EtcdAPI
import Glibc
import HTTP
import Health
import Host
package import HostFiles
import Housekeeping
import Keyspace
import LocalStore
import Logging
import NIOCore
import NIOPosix
package import Replica
import ReplicaCore
import Restoring
package import ServerOptions
import SettingsSync
import Store
package import Supervisor

/// One server: a store replica with its client port, and beside it the API server, controllers
/// and scheduler.
package struct ServerProcess {
    package let hostFiles: StoredHost
    package var directory: DataDirectory { hostFiles.directory }
    package let layout: ClusterLayout
    package let replica: ClusterLayout.Replica
    let log: Logger = .process
    package let link: SupervisorLink?
    package let snapshots: SnapshotSchedule.Options
    package let options: ServerOptions
    let kubernetes: KubernetesOptions
    /// Lets `martlet fault` cut or delay the connections to the other replicas.
    private let peers: FaultyNetwork?
    /// Of all ports together.
    let budget = MemoryBudget(limitBytes: MemoryLimit.budgetBytes)
    let uploads: ClaimPool = ClaimPool(limitBytes: MemoryLimit.uploadBytes)
    private var replicaPath: String { directory.replicaPath(replica.number) }

    /// Runs until `stop` ends; then everything is synced and closed.
    package func run(until stop: StopLatch) async throws {
        DescriptorLimit.raise()
        if options.isWitness { return try await runWitness(until: stop) }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: ProcessLimits.eventLoops)
        let (running, early) = try await startReplica(try configuration(group), until: stop)
        let store = LocalStore(running)
        let admin = ReplicaAdmin(running, folder: replicaPath + "/snapshots")
        let settings: ServerSettings? =
            layout.isStoreOnly
            ? nil
            : try await ServerSettings(
                hostFiles, store: store, kubernetes, log: log, link: link)
        let backups: BackupService? = try BackupService(
            hostFiles, replicaName: replica.name, snapshots: snapshots,
            replica: running, store: store, log: log, link: link
        ) { settings?.backups }
        let times = await RevisionTimesService(directory: replicaPath)
        let storePorts = try await startStorePorts(
            store, running, admin, backups, times, early, group)
        for port in storePorts {
            let place: String = port.port == 0 ? "a Unix socket" : "port \(port.port)"
            log.info("\(replica.name) serves etcd clients on \(place)")
        }
        watchDirectory(stop)
        var apiPort: HTTPServer?
        if await waitForStore(store, running, stop) {
            var plane: ControlPlane?
            if let settings {
                plane = try await ControlPlane(
                    hostFiles: hostFiles, replica: replica, store: store, log: log,
                    kubernetes: kubernetes, settings: settings, limits: limits,
                    snapshotFolder: snapshots.folder, admin: admin, changeIndex: store,
                    isOutOfService: { running.isOutOfService },
                    storeMetrics: [
                        running,
                        UpkeepMetrics(directory: directory, replica: running, backups: backups),
                    ]
                ).withEncryption()
            }
            apiPort = try await plane?.serve(APIServer.eventLoops, until: stop)
            try noteBootstrap()
            // In etcd's words, for which scripts wait.
            log.info("\(replica.name) is ready to serve client requests")
            link?.send(.ready)
            options.whenReady()
            let servesAPI: Bool = plane != nil
            // The kernel copies the code, and stalls the agent that is starting from the same file.
            HugeCodePages.request(afterSeconds: servesAPI && !layout.nodes.isEmpty ? 3 : 0)
            // The end of this scope cancels it.
            async let _: Void = servesAPI ? FreeMemory.keepReturning() : ()
            async let _: Void = ProcessProgress.relayStalls(of: running)
            let loops: [any EventLoopGroup] =
                servesAPI ? [group, APIServer.eventLoops, APIServer.nodeEventLoops] : [group]
            let hung = HungPorts(
                (storePorts + [apiPort]).compactMap { $0?.port }, servedBy: loops, log: log
            ) { running.isOutOfService && running.reporter.stall != nil }
            defer { hung.stop() }
            async let _: Void = link == nil ? () : ProcessProgress.count(loops)
            let operations: OperationService? =
                servesAPI
                ? try OperationService(hostFiles, replica: replica.number, store: store, log: log)
                : nil
            async let _: Void? = operations?.run()
            async let recording: Void = stop.run {
                await times.run { running.reporter.problem == nil ? store.newestRevision : nil }
            }
            await runPlugins(plane, store, running, backups, group, until: stop)
            await recording
        }
        log.info("\(replica.name) stops")
        await apiPort?.stop()
        for port in storePorts { await port.stop() }
        running.stop()
        try? await group.shutdownGracefully()
    }

    /// A replica and nothing else, but for the ports of metrics if there are any.
    private func runWitness(until stop: StopLatch) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        var configuration: ReplicaConfiguration = try self.configuration(group)
        configuration.leaderPriority = -1
        configuration.entriesInMemoryMax = 500
        configuration.keyspace.recentEventBytesMax = 64 << 10
        configuration.isArchived = false
        configuration.campaignsAtOnce = false
        for index in configuration.members.indices
        where configuration.members[index].name == replica.name {
            configuration.members[index].clientURLs = []
        }
        let (running, early) = try await startReplica(configuration, until: stop)
        let store = LocalStore(running)
        var ports: [HTTPServer] = []
        if !options.metricsPorts.isEmpty {
            let admin = ReplicaAdmin(running, folder: replicaPath + "/snapshots")
            ports = try await startStorePorts(store, running, admin, nil, nil, early, group)
        }
        watchDirectory(stop)
        let host = WitnessHost(hostFiles: hostFiles, link: link)
        async let staying: Void = host.stayJoined(group, until: stop)
        if await waitForStore(store, running, stop) {
            try noteBootstrap()
            log.info("\(replica.name) is a witness, and serves no clients")
            link?.send(.ready)
            options.whenReady()
            await stop.run { [directory, name = replica.name] in
                if directory.isJoinedHost { await HostReleases.report(witness: name, in: store) }
            }
        }
        await staying
        for port in ports { await port.stop() }
        running.stop()
        try? await group.shutdownGracefully()
    }

    private func configuration(
        _ group: any EventLoopGroup
    ) throws(HostError) -> ReplicaConfiguration {
        var configuration = ReplicaConfiguration(
            directory: replicaPath, clusterID: layout.clusterID,
            name: replica.name, members: layout.members, tls: try peerTLS(), group: group,
            seed: UInt64(getpid()) ^ replica.memberID)
        configuration.isNewCluster = !layout.isBootstrapped
        configuration.followsStoredAddresses = !layout.holdsAllReplicas
        configuration.startsOutOfService = true
        configuration.hasReadLeases = options.hasReadLeases
        configuration.leaderPriority = options.leaderPriority
        configuration.hashCheckMilliseconds = options.hashCheckMilliseconds
        configuration.quotaBytes = options.quotaBytes
        if !layout.isStoreOnly { configuration.isEssential = EssentialWrites.includes }
        configuration.inPlaceBytesMax = Int64(MemoryLimit.bytes / 2)
        configuration.isArchived = snapshots.archives
        configuration.budget = budget
        configuration.network = peers
        configuration.keyspace.buffer.fit(memoryBytes: Int(MemoryLimit.bytes))
        configuration.keyspace.packing.fit(memoryBytes: Int(MemoryLimit.bytes))
        configuration.entryBytesInMemoryMax = MemoryLimit.entryBytes
        // Applied entries serve only followers. One that joins later can read the log's files.
        if !layout.isStoreOnly, layout.members.count == 1 { configuration.entriesInMemoryMax = 500 }
        configuration.peerListeners = options.peerListeners
        configuration.restsWhenIdle = options.heartbeatMilliseconds == nil
        if let heartbeat = options.heartbeatMilliseconds {
            configuration.heartbeatMilliseconds = heartbeat
        }
        if let election = options.electionMilliseconds {
            configuration.electionMilliseconds = election
            // As in etcd, a request outlasts an election.
            configuration.requestMilliseconds = max(
                configuration.requestMilliseconds, 5_000 + 2 * election)
        }
        configuration.campaignsAtOnce = replica.number == 1 && !layout.isBootstrapped
        let (log, link) = (log, link)
        configuration.notice = { log.warning("replica: \($0)") }
        configuration.onFailure = { failure in
            log.error("the replica has failed: \(failure)")
            link?.send(.failed("\(failure)"))
            exit(failure.exitCode)
        }
        return configuration
    }

    private func peerTLS() throws(HostError) -> ReplicaConfiguration.PeerTLS? {
        guard !layout.isPlaintext else { return nil }
        if let told = options.peerTLS { return told }
        let (certificate, authority) = try CertificateFiles.own(
            directory.pkiPath, replica.name, "peer", authority: "peer-ca", log: log
        )
        return ReplicaConfiguration.PeerTLS(authorityPEM: authority, certificate: certificate)
    }

    // MARK: Ports

    private var limits: HTTPLimits {
        var limits = HTTPLimits()
        limits.connectionsMax = DescriptorLimit.connectionsMax / (layout.isStoreOnly ? 1 : 4)
        limits.budget = budget
        limits.uploads = uploads
        limits.expendableConnections = ClaimPool(limitBytes: MemoryLimit.connectionBytes)
        return limits
    }

    /// One of `storePorts` that was bound while the replica opened.
    private typealias EarlyPort = (server: HTTPServer, handler: OpeningPort, isPagesOnly: Bool)

    /// If the start takes long, it binds all of `storePorts` meanwhile, for probes.
    private func startReplica(
        _ configuration: ReplicaConfiguration, until stop: StopLatch
    ) async throws -> (Replica, [EarlyPort]) {
        var early: [EarlyPort] = []
        let (progress, name, log) = (configuration.progress, replica.name, log)
        let running: Replica = try await ReplicaStart.run(configuration, log: log) {
            for (port, isPagesOnly) in try storePorts() {
                let handler = OpeningPort { progress.text ?? "starting" }
                let server: HTTPServer = try await start(port, handler, configuration.group)
                early.append((server, handler, isPagesOnly))
            }
        }
        Task {
            await stop.run { await ReplicaStart.logCatchUps(of: running, name: name, log: log) }
        }
        return (running, early)
    }

    private func startStorePorts(
        _ store: LocalStore, _ running: Replica, _ admin: ReplicaAdmin,
        _ backups: BackupService?, _ times: RevisionTimesService?, _ early: [EarlyPort],
        _ group: any EventLoopGroup
    ) async throws -> [HTTPServer] {
        var auth: EtcdAuthOptions = options.auth
        if options.clientPorts == nil, layout.holdsAllReplicas {
            auth.ownerName = OwnerCertificate.name
        }
        var revisionTimes: (@Sendable () -> Bytes)?
        if let times { revisionTimes = { times.document } }
        let handler = EtcdAPI.handler(
            store: store, admin: admin,
            auth: LocalAuth(running), authOptions: auth, limits: options.requests,
            electionMilliseconds: running.electionMilliseconds,
            progressMilliseconds: options.progressMilliseconds,
            metrics: [
                running, ProcessMetrics(),
                UpkeepMetrics(directory: directory, replica: running, backups: backups),
                HealthExaminer(
                    name: replica.name, store: store, admin: admin,
                    directory: layout.isStoreOnly || options.isWitness ? nil : directory),
            ], revisionTimes: revisionTimes)
        guard early.isEmpty else {
            for port in early { port.handler.serve(port.isPagesOnly ? handler.pagesOnly : handler) }
            return early.map(\.server)
        }
        var started: [HTTPServer] = []
        for (port, isPagesOnly) in try storePorts() {
            started.append(try await start(port, isPagesOnly ? handler.pagesOnly : handler, group))
        }
        return started
    }

    private func storePorts() throws -> [(port: ServerOptions.Port, isPagesOnly: Bool)] {
        let metrics: [(ServerOptions.Port, Bool)] = options.metricsPorts.map { ($0, true) }
        if options.isWitness { return metrics }
        let ports =
            try options.clientPorts
            ?? [
                ServerOptions.Port(
                    host: replica.host, port: replica.storePort,
                    tls: layout.isPlaintext
                        ? nil
                        : try CertificateFiles.server(
                            directory.pkiPath, replica.name, "store", authority: "ca",
                            clientCertificates: .required, log: log))
            ]
        return ports.map { ($0, false) } + metrics
    }

    private func start(
        _ port: ServerOptions.Port, _ handler: any HTTPHandler, _ group: any EventLoopGroup
    ) async throws -> HTTPServer {
        var limits = limits
        limits.concurrentStreamsMax = options.concurrentStreamsMax
        let server = try await HTTPServer.start(
            host: port.host, port: port.port, unixPath: port.socketPath, tls: port.tls,
            group: group, limits: limits, handler: handler, log: log)
        if port.port == 0, port.socketPath == nil {
            log.info("\(replica.name) listens on \(port.host):\(server.port)")
        }
        return server
    }

    /// From now on an empty directory of this replica has lost data.
    private func noteBootstrap() throws(HostError) {
        guard options.notesBootstrap, !layout.isBootstrapped else { return }
        var layout = layout
        layout.isBootstrapped = true
        try directory.write(layout)
    }

    // MARK: Life

    /// Waits until the store answers a linearizable read; false if the process is to stop first.
    private func waitForStore(
        _ store: LocalStore, _ running: Replica, _ stop: StopLatch
    ) async -> Bool {
        var hasReported = false
        // A joining server is empty until the leader reaches it.
        let isJoined: Bool = directory.isJoinedHost
        let patience: MonotonicTime = .now().advanced(milliseconds: isJoined ? 10_000 : 0)
        while !stop.isRaised {
            if running.status.isWaitingForReplacement, !hasReported, patience <= .now() {
                hasReported = true
                log.warning(
                    "\(replica.name) has no data, and its cluster has begun: no vote until replaced"
                        + " by `martlet store member replace \(replica.name)` or, if it never was"
                        + " a member, added")
                let reason: String =
                    "for data: the other servers must reach port \(replica.peerPort); after a lost"
                    + " disk, run `martlet store member replace \(replica.name)` on one of them"
                link?.send(isJoined ? .waiting(reason) : .empty)
            } else if (try? await store.range(RangeRequest(.key([0x2f]), limit: 1))) != nil {
                return true
            }
            try? await Task.sleep(for: .milliseconds(running.keyspace == nil ? 200 : 20))
        }
        return false
    }

    private func runPlugins(
        _ plane: ControlPlane?, _ store: LocalStore, _ running: Replica,
        _ backups: BackupService?, _ group: any EventLoopGroup, until stop: StopLatch
    ) async {
        var snapshots: SnapshotSchedule.Options = self.snapshots
        // A server that joined a restored cluster may have been a member of the old one.
        let hasJoined: Bool = (try? hostFiles.joined?.server != nil) ?? true
        snapshots.mayHavePredecessor = layout.isRestored || hasJoined
        let schedule = SnapshotSchedule(
            snapshots, running, logPath: replicaPath + "/log", log: log, link: link)
        let (settings, flag) = (plane?.settings, kubernetes.historyRetentionSeconds)
        let retention = RetentionService(
            seconds: { settings?.historySeconds ?? flag ?? 0 },
            store: store, directory: replicaPath,
            fileBytesMax: { running.keyspace?.fileBytesMax },
            deletionBytes: { running.keyspace?.deletionReserve() }, log: log)
        await withTaskGroup(of: Void.self) { tasks in
            if let plane {
                tasks.addTask { await plane.runPlugins(group, isOnEtcd: false, until: stop) }
            } else {
                let plugins = PluginSupervisor(
                    hostFiles: hostFiles, replica: replica.number, store: store, isOnEtcd: false,
                    group: group, kubernetes: kubernetes, log: log, api: nil,
                    servesKubernetes: false)
                tasks.addTask { await stop.run(grace: PluginSupervisor.grace, plugins.run) }
            }
            tasks.addTask { await stop.run(retention.run) }
            if let compaction: AutoCompaction = options.compaction {
                tasks.addTask { [log] in
                    await stop.run { await compaction.run(on: store, log: log) }
                }
            }
            if let backups { tasks.addTask { await stop.run(backups.run) } }
            // The last entries are archived at the stop, but nobody waits for a large snapshot.
            tasks.addTask { await stop.run(grace: .seconds(2), schedule.run) }
        }
    }

    /// A directory removed under a running replica must not go on collecting acknowledgements:
    /// its files have no name any more. The process ends and comes back as a replica that lost
    /// its directory.
    private func watchDirectory(_ stop: StopLatch) {
        let path = replicaPath
        let (log, link) = (log, link)
        let first = Files.identity(path)
        Task(executorPreference: Pulse.polls) {
            await Pulse.polls.poll(everyMilliseconds: 500) {
                !stop.isRaised && Files.identity(path) != first
            }
            log.error("\(path) was removed under the running replica")
            link?.send(.failed("\(path) was removed under the running replica"))
            // Exit handlers wait for threads, which a task must not do.
            _exit(1)
        }
    }

    package init(
        hostFiles: StoredHost, layout: ClusterLayout, replica: ClusterLayout.Replica,
        link: SupervisorLink?, snapshots: SnapshotSchedule.Options, options: ServerOptions,
        kubernetes: KubernetesOptions, peers: FaultyNetwork? = nil
    ) {
        self.hostFiles = hostFiles
        self.layout = layout
        self.replica = replica
        self.link = link
        self.snapshots = snapshots
        self.options = options
        self.kubernetes = kubernetes
        self.peers = peers
    }
}
