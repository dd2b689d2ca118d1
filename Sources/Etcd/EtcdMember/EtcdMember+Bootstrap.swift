import Basics
import Host
package import Logging
package import MemberFiles
import NIOCore
import NIOPosix
package import Processes
import Replica
import ReplicaCore
package import ServerOptions

/// What a member without a directory is: one that a new cluster begins with, one that was added to
/// a cluster, or one that lost its directory. The flags do not tell, and may be those of long ago.
extension EtcdMember {
    /// Lays the folder out, once it is clear for which cluster. Answers nil if `stop` comes first.
    package func layOut(
        _ server: ServerOptions, _ log: Logger, until stop: StopLatch
    ) async throws -> ClusterLayout? {
        let (note, folder) = (EtcdFilesNote(directory), SwapFolder(directory))
        if try await onThread({ try note.mustConvert(scratch: folder.path, log) }) {
            try await server.answeringProbes(during: "converting etcd's data", log: log) {
                try await onThread { try Conversion.run(self, server, log, until: stop) }
            }
            if stop.isRaised { return nil }
        }
        var layout = try layout()
        if try replicaDirectory(layout).awaitsAgreement {
            var agreed: ClusterLayout?
            try await server.answeringProbes(
                during: "waiting for the other restored members", log: log
            ) { [layout] in
                agreed = try await onThread {
                    try agreeOnIdentity(layout, server, log, until: stop)
                }
            }
            guard let agreed else { return nil }
            layout = agreed
        } else if try mustAsk(layout) {
            switch try await ask(layout, server, log, until: stop) {
            case .begins: break
            case .belongs(let clusterID):
                layout.clusterID = clusterID
                layout.isBootstrapped = true
            case nil: return nil
            }
        }
        try directory.write(layout)
        try note.update()
        try folder.remove()
        return layout
    }

    private func replicaDirectory(_ layout: ClusterLayout) throws(HostError) -> ReplicaDirectory {
        ReplicaDirectory(directory.replicaPath(try own(in: layout).number))
    }

    /// Returns the layout with the id of the restored cluster, or nil if `stop` comes first.
    private func agreeOnIdentity(
        _ restored: ClusterLayout, _ server: ServerOptions, _ log: Logger, until stop: StopLatch
    ) throws -> ClusterLayout? {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        defer { group.shutdownGracefully { _ in } }
        var layout: ClusterLayout = restored
        let isReady: Bool = try RestoreMeeting.hold(
            try peerConfiguration(layout, server, log, group), isStopped: { stop.isRaised },
            outnumbered: { names in
                log.warning(
                    "\(names.joined(separator: ", ")) still run another cluster; stop them,"
                        + " and restore the same snapshot for them")
            },
            agreed: { id in
                layout.clusterID = id
                try directory.write(layout)
            })
        return isReady ? layout : nil
    }

    private func mustAsk(_ layout: ClusterLayout) throws(HostError) -> Bool {
        let replica: ReplicaDirectory = try replicaDirectory(layout)
        guard !layout.isBootstrapped, !Files.exists(replica.identity) else { return false }
        guard layout.replicas.count > 1 || !options.isExisting else {
            throw HostError(
                "--initial-cluster-state existing: \(directory.path) holds no member, and"
                    + " --initial-cluster names nobody else who could take it in: give it all"
                    + " members, as `etcdctl member add` prints them")
        }
        return layout.replicas.count > 1
    }

    private func ask(
        _ layout: ClusterLayout, _ server: ServerOptions, _ log: Logger, until stop: StopLatch
    ) async throws -> Bootstrap.Outcome? {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        // Nobody waits for connections that the other end is slow to close.
        defer { group.shutdownGracefully { _ in } }
        var configuration: ReplicaConfiguration = try peerConfiguration(layout, server, log, group)
        if options.isExisting { configuration.clusterID = 0 }
        let result = await withCheckedContinuation { continuation in
            BootstrapCall.start(configuration, isStopped: { stop.isRaised }) {
                continuation.resume(returning: $0)
            }
        }
        return try result.get()
    }

    private func peerConfiguration(
        _ layout: ClusterLayout, _ server: ServerOptions, _ log: Logger,
        _ group: MultiThreadedEventLoopGroup
    ) throws(HostError) -> ReplicaConfiguration {
        var configuration = ReplicaConfiguration(
            directory: try replicaDirectory(layout).path, clusterID: layout.clusterID,
            name: options.name, members: layout.members, tls: server.peerTLS, group: group, seed: 0)
        configuration.peerListeners = server.peerListeners
        configuration.notice = { log.info("\(options.name): \($0)") }
        return configuration
    }
}
