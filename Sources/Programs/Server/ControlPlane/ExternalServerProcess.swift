import APIServer
import Basics
import HTTP
package import HostFiles
import Housekeeping
import Logging
import NIOCore
import NIOPosix
import RemoteStore
import SettingsSync
import Store
package import Supervisor

/// One server without a replica: the API server, controllers and scheduler over the client ports
/// of an etcd cluster.
package struct ExternalServerProcess {
    /// A read whose member goes away is asked again of the others for so long.
    private static let patienceMilliseconds: UInt64 = 5_000

    package let hostFiles: StoredHost
    package let replica: ClusterLayout.Replica
    package let external: ExternalStore
    /// 0: another looks after the compaction.
    package let compactionSeconds: UInt64
    let log: Logger = .process
    package let link: SupervisorLink?
    package let kubernetes: KubernetesOptions

    /// Runs until `stop` ends.
    package func run(until stop: StopLatch) async throws {
        DescriptorLimit.raise()
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 2)
        let tls = try external.tls()
        let endpoints = try external.addresses()
        // Servers begin with different members.
        let first = (replica.number - 1) % endpoints.count
        let channel = GRPCChannel(
            endpoints: Array(endpoints[first...] + endpoints[..<first]), tls: tls, group: group)
        let store = RemoteStore(
            channel: channel, patienceMilliseconds: Self.patienceMilliseconds)
        var port: HTTPServer?
        if await waitForStore(store, members: endpoints, tls, group, until: stop) {
            let settings = try await ServerSettings(
                hostFiles, store: store, kubernetes, log: log, link: link)
            let plane = try await ControlPlane(
                hostFiles: hostFiles, replica: replica, store: store, log: log,
                kubernetes: kubernetes, settings: settings
            ).withEncryption()
            port = try await plane.serve(APIServer.eventLoops, until: stop)
            link?.send(.ready)
            HugeCodePages.request()
            // The end of this scope cancels it.
            async let _: Void = FreeMemory.keepReturning()
            async let compacting: Void = stop.run { [compactionSeconds, log] in
                await CompactionService.run(on: store, intervalSeconds: compactionSeconds, log: log)
            }
            await plane.runPlugins(group, isOnEtcd: true, until: stop)
            await compacting
        }
        log.info("\(replica.name) stops")
        await port?.stop()
        channel.close()
        try? await group.shutdownGracefully()
    }

    /// False if the process is to stop first.
    private func waitForStore(
        _ store: RemoteStore, members: [GRPCChannel.Endpoint], _ tls: TLSClientOptions?,
        _ group: any EventLoopGroup, until stop: StopLatch
    ) async -> Bool {
        var told = ""
        while !stop.isRaised {
            let (version, troubles) = await look(at: store, members: members, tls, group)
            if let version {
                store.use(version)
                log.info("the state is in etcd \(version) at \(external.text)")
                for trouble in troubles { log.warning(trouble) }
                return true
            }
            let reason = "for etcd at \(external.text): " + troubles.joined(separator: "; ")
            if reason != told {
                log.warning("waits \(reason)")
                link?.send(.waiting(reason))
            }
            told = reason
            try? await Task.sleep(for: .milliseconds(500))
        }
        return false
    }

    /// Finds out whether etcd is there: asks each of its members, and then for a quorum.
    ///
    /// - Returns: the oldest version among the members that answered, or nil while the cluster
    ///   cannot serve; and the members that did not answer, with the reason.
    private func look(
        at store: RemoteStore, members: [GRPCChannel.Endpoint], _ tls: TLSClientOptions?,
        _ group: any EventLoopGroup
    ) async -> (version: ServerVersion?, troubles: [String]) {
        var versions: [ServerVersion] = []
        var troubles: [String] = []
        for (endpoint, url) in zip(members, external.endpoints) {
            let channel = GRPCChannel(endpoints: [endpoint], tls: tls, group: group)
            defer { channel.close() }
            let member = RemoteStore(channel: channel, timeoutMilliseconds: 3_000)
            do throws(StoreError) {
                versions.append(try await member.version())
            } catch {
                troubles.append("\(url): \(error.message)")
            }
        }
        guard let oldest = versions.min() else { return (nil, troubles) }
        do throws(StoreError) {
            _ = try await store.range(RangeRequest(.key(CompactionRound.key)))
            return (oldest, troubles)
        } catch {
            return (nil, troubles + [error.message])
        }
    }

    package init(
        hostFiles: StoredHost, replica: ClusterLayout.Replica, external: ExternalStore,
        compactionSeconds: UInt64, link: SupervisorLink?, kubernetes: KubernetesOptions
    ) {
        self.hostFiles = hostFiles
        self.replica = replica
        self.external = external
        self.compactionSeconds = compactionSeconds
        self.link = link
        self.kubernetes = kubernetes
    }
}
