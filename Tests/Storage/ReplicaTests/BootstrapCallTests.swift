import Basics
import NIOCore
import NIOPosix
import Replica
import ReplicaCore
import Testing

/// What replicas with empty directories learn of each other, and of those that run.
@Suite(.serialized, .timeLimit(.minutes(10))) struct BootstrapCallTests {
    private func call(
        _ cluster: TestCluster, _ index: Int, isNewcomer: Bool = false,
        isStopped: @escaping @Sendable () -> Bool = { false }
    ) async throws -> Bootstrap.Outcome? {
        var configuration = cluster.configuration(of: index)
        if isNewcomer { configuration.clusterID = 0 }
        let result = Locked<Result<Bootstrap.Outcome?, ReplicaFailure>?>(nil)
        BootstrapCall.start(configuration, isStopped: isStopped) { outcome in
            result.withLock { $0 = outcome }
        }
        return try await eventually("an outcome") { result.withLock { $0 } }.get()
    }

    @Test func allBeginTogether() async throws {
        let cluster = try TestCluster()
        async let first = call(cluster, 0)
        async let second = call(cluster, 1)
        #expect(try await call(cluster, 2) == .begins)
        #expect(try await first == .begins)
        #expect(try await second == .begins)
        // The ports are free again.
        try cluster.startAll()
        try await cluster.mustPut(0, "a", "1")
        try await cluster.end()
    }

    /// Killed together before the others had noted that they begin: the first has, and has promised
    /// nothing to anybody.
    @Test func whoHasPromisedNothingIsNew() async throws {
        let cluster = try TestCluster()
        try cluster.start(0)
        async let second = call(cluster, 1)
        #expect(try await call(cluster, 2) == .begins)
        #expect(try await second == .begins)
        try await cluster.end()
    }

    @Test func aLostDirectoryAndANewcomerBelongToTheCluster() async throws {
        let cluster = try TestCluster(3, of: 4)
        try cluster.startAll()
        try await cluster.mustPut(0, "a", "1")
        cluster.stop(1)
        cluster.remove(1)
        #expect(try await call(cluster, 1) == .belongs(clusterID: cluster.clusterID))
        #expect(
            try await call(cluster, 3, isNewcomer: true) == .belongs(clusterID: cluster.clusterID))
        // As it starts then.
        try cluster.start(1)
        #expect(cluster[1].status.isWaitingForReplacement)
        try await cluster.end()
    }

    @Test func aPortThatTakesConnectionsAndNeverAnswersIsDialledAgain() async throws {
        let cluster = try TestCluster()
        let taken = Locked<[any Channel]>([])
        let silent = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                taken.withLock { $0.append(channel) }
                return channel.eventLoop.makeSucceededVoidFuture()
            }
            .bind(host: "127.0.0.1", port: cluster.configuration(of: 0).members[1].peerPort).get()
        #expect(try await call(cluster, 0) { taken.withLock { $0.count > 1 } } == nil)
        try await silent.close().get()
        for channel in taken.withLock({ $0 }) { channel.close(promise: nil) }
        try await cluster.end()
    }

    @Test func itCanBeStoppedAlone() async throws {
        let cluster = try TestCluster()
        let isStopped = Locked(false)
        async let outcome = call(cluster, 0) { isStopped.withLock { $0 } }
        isStopped.withLock { $0 = true }
        #expect(try await outcome == nil)
        try await cluster.end()
    }
}
