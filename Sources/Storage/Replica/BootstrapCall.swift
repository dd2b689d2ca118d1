import Basics
import Host
public import ReplicaCore

/// Asks the other members, before a replica with an empty directory starts, whether their cluster
/// has begun. It answers theirs meanwhile, on the replica's peer port.
public enum BootstrapCall {
    private static let pollMilliseconds: UInt64 = 100
    /// Members that are started together find each other sooner.
    private static let patienceMilliseconds: UInt64 = 2_000

    /// - Parameters:
    ///   - configuration: that of the replica; its cluster id is 0 if it never begins a cluster.
    ///   - isStopped: looked at several times a second; then nil is answered.
    ///   - done: called once, on a thread of its own, when the port is free again.
    public static func start(
        _ configuration: ReplicaConfiguration,
        isStopped: @escaping @Sendable () -> Bool,
        done: @escaping @Sendable (Result<Bootstrap.Outcome?, ReplicaFailure>) -> Void
    ) {
        _ = OSThread.start("bootstrap") {
            do throws(ReplicaFailure) {
                done(.success(try settle(configuration, isStopped)))
            } catch {
                done(.failure(error))
            }
        }
    }

    private static func settle(
        _ configuration: ReplicaConfiguration, _ isStopped: () -> Bool
    ) throws(ReplicaFailure) -> Bootstrap.Outcome? {
        let directory = ReplicaDirectory(configuration.directory)
        // Until the port is free again.
        let lock = try HeldDirectory(directory)
        defer { withExtendedLifetime(lock) {} }
        var bootstrap = Bootstrap(
            clusterID: configuration.clusterID, name: configuration.name,
            members: configuration.members)
        let heard = Mailbox<PeerStanding>(limit: .max)
        let transport = try PeerTransport.start(
            configuration, identity: 0, isNew: configuration.clusterID != 0,
            directory: directory, inbox: Mailbox(limit: 0), heard: { heard.sendAlways($0) })
        defer { transport.stop() }
        transport.ask(bootstrap.missing)
        let start = MonotonicTime.now()
        var told = ""
        var batch: [PeerStanding] = []
        while !isStopped() {
            let now = MonotonicTime.now()
            let words = words(bootstrap, configuration)
            if words != told, now.milliseconds(since: start) >= patienceMilliseconds {
                told = words
                configuration.settings.notice(words)
            }
            heard.take(into: &batch, until: now.advanced(milliseconds: pollMilliseconds))
            for standing in batch {
                if let outcome = bootstrap.heard(standing) { return outcome }
            }
        }
        return nil
    }

    private static func words(
        _ bootstrap: Bootstrap, _ configuration: ReplicaConfiguration
    ) -> String {
        let missing = bootstrap.missing.map { "\($0.name) at \($0.peerAddress)" }
            .joined(separator: ", ")
        if configuration.clusterID == 0 {
            return "it is to join a cluster, and nobody answers who belongs to one: \(missing)"
        }
        let reason =
            bootstrap.isAtOdds
            ? "; one that answers was told of other members, or of another cluster token" : ""
        return "a new cluster begins when all of its members are there; it waits for"
            + " \(missing)\(reason)"
    }
}
