import Basics
import Host
import Keyspace
import LocalStore
import NIOPosix
import Raft
import Replica
import ReplicaCore
package import Store

/// A durable key-value store in this process. Reads and writes are linearizable.
public final class EmbeddedStore: KeyValueStore, StoreBackend {
    typealias Running = (replica: Replica, store: LocalStore)

    private let running: Locked<Running?>
    private let failure: Locked<EmbeddedStoreError?>

    private let compaction: Task<Void, Never>?
    let listensForPeers: Bool

    private init(
        _ replica: Replica, failure: Locked<EmbeddedStoreError?>, listensForPeers: Bool,
        keptRevisions: Int?
    ) {
        self.listensForPeers = listensForPeers
        compaction = keptRevisions.map { kept in
            Task { await EmbeddedStore.compact(replica, keeping: Int64(kept)) }
        }
        running = Locked((replica, LocalStore(replica)))
        self.failure = failure
    }

    deinit {
        compaction?.cancel()
        guard let replica = running.withLock({ $0?.replica }) else { return }
        NIOThreadPool.singleton.submit { _ in replica.stop() }
    }

    public var handle: StoreHandle { StoreHandle(self) }

    /// Opens or creates the store in a directory, and returns once it serves requests.
    ///
    /// A replica waits for a majority, and at the first start for all peers, until it is cancelled.
    ///
    /// - Parameters:
    ///   - keptRevisions: older history is discarded in the background; nil keeps it all.
    ///   - waitsForQuorum: false returns as soon as the replica's own copy can be read through
    ///     `local`. Other requests throw `unavailable` until a majority runs.
    public static func open(
        _ directory: String, replication: Replication? = nil, keptRevisions: Int? = nil,
        waitsForQuorum: Bool = true, log: @escaping @Sendable (String) -> Void = { _ in }
    ) async throws(EmbeddedStoreError) -> EmbeddedStore {
        guard keptRevisions ?? 1 > 0 else {
            throw EmbeddedStoreError(.invalidArgument, "keptRevisions must be positive")
        }
        var configuration: ReplicaConfiguration = try (replication ?? .alone).configuration(
            directory)
        let failure: Locked<EmbeddedStoreError?> = Locked(nil)
        configuration.notice = log
        configuration.onFailure = { error in failure.withLock { $0 = EmbeddedStoreError(error) } }
        try await blocking { try Files.makeDirectories(directory) }
        if replication == nil {
            if let id: UInt64 = try await storedClusterID(in: directory), try isAlone(id) {
                configuration.clusterID = id
            }
            configuration.isNewCluster = true
        } else {
            if configuration.listensForPeers { try await agreeOnIdentity(configuration) }
            let found: (id: UInt64, mayBeNew: Bool) = try await cluster(of: configuration)
            configuration.clusterID = found.id
            configuration.isNewCluster = found.mayBeNew
        }
        let replica: Replica = try await blocking { [configuration] in
            try Replica.start(configuration)
        }
        let store = EmbeddedStore(
            replica, failure: failure, listensForPeers: configuration.listensForPeers,
            keptRevisions: keptRevisions)
        do {
            if replica.status.isWaitingForReplacement, !configuration.listensForPeers {
                throw EmbeddedStoreError(.failed, "the log in \(directory) is missing")
            }
            while try await !(waitsForQuorum ? store.handle : store.local).answersReads() {
                try requireNoForeignMajority(replica)
                let status: ReplicaStatus = replica.status
                // Without a peer port, no other voter will ever answer.
                if !configuration.listensForPeers, status.members.count > status.learners.count + 1
                {
                    let names: String = status.members.map(\.name).joined(separator: ", ")
                    throw EmbeddedStoreError(
                        .invalidArgument, "this store has the replicas \(names); list them in peers"
                    )
                }
                try await Task.sleep(for: .milliseconds(20))
            }
        } catch {
            try? await store.close()
            throw EmbeddedStoreError(error)
        }
        return store
    }

    /// Stops the store and releases its directory. Throws if the store has failed.
    public func close() async throws(EmbeddedStoreError) {
        compaction?.cancel()
        if let replica = running.withLock({ $0.take()?.replica }) {
            try await Self.blocking { replica.stop() }
        }
        if let error = failure.withLock({ $0 }) { throw error }
    }

    /// Writes all keys, leases and retained history to a file, while requests continue.
    ///
    /// - Parameter isLocal: saves this replica's own copy, which may be stale, and needs no quorum.
    public func snapshot(to path: String, local isLocal: Bool = false)
        async throws(EmbeddedStoreError)
    {
        try await perform { (replica: Replica) in
            let keyspace: Keyspace = try await answer {
                if isLocal { replica.readCopy($0) } else { replica.readBarrier($0) }
            }
            _ = try await Self.blocking {
                try SnapshotFile.save(keyspace.snapshot(clusterID: replica.clusterID), to: path)
            }
        }
    }

    /// Until the task is cancelled. Only the leader compacts, in steps of a tenth of what is kept.
    private static func compact(_ replica: Replica, keeping kept: Int64) async {
        let store = LocalStore(replica)
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            guard replica.status.role == .leader, let state = replica.keyspace?.state,
                state.revision - kept - state.compactRevision > kept / 10
            else { continue }
            // After an error the next round tries again.
            _ = try? await store.compact(to: state.revision - kept)
        }
    }

    func perform<Value>(
        _ body: (Replica) async throws -> Value
    ) async throws(EmbeddedStoreError) -> Value {
        do { return try await body(current().replica) } catch { throw explained(error) }
    }

    func current() throws(EmbeddedStoreError) -> Running {
        if let error = failure.withLock({ $0 }) { throw error }
        guard let running = running.withLock({ $0 }) else { throw .closed }
        return running
    }

    package func store() throws(EmbeddedStoreError) -> any Store { try current().store }

    package func readLocally(_ request: RangeRequest) async throws -> RangeResponse {
        let replica: Replica = try current().replica
        return try await answer { done in
            replica.readCopy { copy in done(copy.flatMap { $0.range(request) }) }
        }
    }

    package func requireHope() throws(EmbeddedStoreError) {
        try Self.requireNoForeignMajority(try current().replica)
    }

    /// The cluster's id, which the first list of peers gave it. A replica that lost its directory
    /// must not vote as if the cluster were new, so it asks.
    private static func cluster(
        of configuration: ReplicaConfiguration
    ) async throws(EmbeddedStoreError) -> (id: UInt64, mayBeNew: Bool) {
        if let id: UInt64 = try await storedClusterID(in: configuration.directory) {
            // A store without replication has no address that others could learn.
            return (try isAlone(id) ? configuration.clusterID : id, true)
        }
        guard configuration.listensForPeers else { return (configuration.clusterID, true) }
        let isCancelled: Locked<Bool> = Locked(false)
        let result: Result<Bootstrap.Outcome?, ReplicaFailure> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                BootstrapCall.start(configuration, isStopped: { isCancelled.withLock { $0 } }) {
                    continuation.resume(returning: $0)
                }
            }
        } onCancel: {
            isCancelled.withLock { $0 = true }
        }
        switch result {
        case .success(.begins?): return (configuration.clusterID, true)
        case .success(.belongs(let id)?): return (id, false)
        case .success(nil): throw EmbeddedStoreError(CancellationError())
        case .failure(let error): throw EmbeddedStoreError(error)
        }
    }

    private static func storedClusterID(
        in directory: String
    ) async throws(EmbeddedStoreError) -> UInt64? {
        try await blocking { try ReplicaDirectory(directory).readIdentity()?.clusterID }
    }

    /// Whether the store with this id was created or restored without replication.
    private static func isAlone(_ id: UInt64) throws(EmbeddedStoreError) -> Bool {
        try id & peersMask == Replication.alone.configuration(".").clusterID
    }

    /// Runs even in a cancelled task, so that `close` always closes.
    static func blocking<Value: Sendable>(
        _ body: @escaping @Sendable () throws -> Value
    ) async throws(EmbeddedStoreError) -> Value {
        let result: Result<Value, any Error> = await withCheckedContinuation { continuation in
            NIOThreadPool.singleton.submit { _ in
                continuation.resume(returning: Result(catching: body))
            }
        }
        return try result.mapError { EmbeddedStoreError($0) }.get()
    }
}

extension StoreHandle {
    fileprivate func answersReads() async throws(EmbeddedStoreError) -> Bool {
        _ = try backend.store()
        return (try? await read(.revisionOnly)) != nil
    }
}
