import Basics
import Documents
import EtcdMessages
public import HTTP
public import Objects
public import RemoteStore
public import Store

/// An agent's short calls to the node gate. Each answers nil if the server does not have it, as one
/// of release 0.2 does not; the agent then writes the whole object.
public final class GateCaller: Sendable {
    /// How long a server is taken not to have the calls.
    private static let recheckMilliseconds: UInt64 = 60_000

    private let store: RemoteStore
    private let nextAttempt: Locked<MonotonicTime?> = Locked(nil)

    public init(_ store: RemoteStore) { self.store = store }

    /// For a joined host's connection to the gate. A silent server must be left well before the
    /// node's Lease runs out. An agent's heartbeats take the place of pings while they succeed.
    public static func limits(isAgent: Bool) -> HTTPLimits {
        var limits = HTTPLimits()
        limits.pingSeconds = isAgent ? Int64(NodeLease.renewMilliseconds / 1000) + 1 : 5
        limits.pingAnswerSeconds = 5
        return limits
    }

    /// Writes the pod's status and nothing else of it, if the pod still has its revision.
    public func setStatus(of pod: Object) async throws(StoreError) -> CommitResponse? {
        try await call(
            StatusUpdate.path,
            StatusUpdate(key: pod.key, revision: pod.revision, status: pod.status))
    }

    /// Renews the Lease of this Node, and answers the revision that the Node has now.
    public func heartbeat(of node: Object) async throws(StoreError) -> Int64? {
        let answer: Heartbeat.Answer? = try await call(Heartbeat.path, Heartbeat(nodeUID: node.uid))
        return answer?.nodeRevision
    }

    private func call<Answer: ProtobufDecodable & Sendable>(
        _ path: String, _ request: some ProtobufEncodable
    ) async throws(StoreError) -> Answer? {
        if let time = nextAttempt.withLock({ $0 }), MonotonicTime.now() < time { return nil }
        if let answer: Answer = try await store.callIfServed(path, request.protobufBytes) {
            return answer
        }
        nextAttempt.withLock { $0 = .now().advanced(milliseconds: Self.recheckMilliseconds) }
        return nil
    }
}
