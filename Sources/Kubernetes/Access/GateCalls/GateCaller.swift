import Basics
import Documents
import EtcdMessages
public import HTTP
public import Objects
public import RemoteStore
public import Store

/// An agent's short calls to the node gate.
public final class GateCaller: Sendable {
    private let store: RemoteStore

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
    public func setStatus(of pod: Object) async throws(StoreError) -> CommitResponse {
        try await call(
            StatusUpdate.path,
            StatusUpdate(key: pod.key, revision: pod.revision, status: pod.status))
    }

    /// Renews the Lease of this Node, and answers the revision that the Node has now.
    public func heartbeat(of node: Object) async throws(StoreError) -> Int64 {
        let answer: Heartbeat.Answer = try await call(Heartbeat.path, Heartbeat(nodeUID: node.uid))
        return answer.nodeRevision
    }

    private func call<Answer: ProtobufDecodable & Sendable>(
        _ path: String, _ request: some ProtobufEncodable
    ) async throws(StoreError) -> Answer {
        guard let answer: Answer = try await store.callIfServed(path, request.protobufBytes) else {
            throw StoreError(.unavailable, "the server has no node gate")
        }
        return answer
    }
}
