import Basics
import Documents
import Journal
import Keyspace
import Kinds
import Objects
import Store
import Views

/// The writes that a cluster takes although its store is out of space: those that keep nodes and
/// controllers alive and reachable, those that delete objects, and those that say which pods work.
/// See docs/internals/store/durability.md.
enum EssentialWrites {
    private static let heartbeats: [Bytes] = [
        "/registry/leases/", "/registry/minions/", "/martlet/leaders/", "/martlet/tunnels/",
    ].map { Bytes($0.utf8) }
    private static let journal: Bytes = Bytes("/martlet/journal".utf8)
    private static let workloads: [ResourceKind] = [
        .deployment, .replicaSet, .statefulSet, .daemonSet, .replicationController,
    ]
    private static let reporting: [ResourceKind] = workloads + [.pod, .endpointSlice, .endpoints]
    /// A larger workload may be what fills the store.
    private static let replacedReplicasMax: Int64 = 20

    static func includes(_ command: Command) -> Bool {
        switch command {
        case .stamped(_, let command): includes(command)
        // Only a write that was on its way when the alarm came has deltas, and lacks its values.
        case .deltas(_, let command): includes(command)
        // Controllers need a lease to lead, and one for the events of their commits.
        case .leaseGrant: true
        case .commit(let request):
            request.mutations.contains(where: deletes) || request.mutations.allSatisfy(isHeartbeat)
                || reportsPods(request)
        default: false
        }
    }

    /// Whether Martlet's own components update pods, endpoints or workloads. A workload's status
    /// shares its commit with the pods that replace lost ones, and with their Events and quota.
    private static func reportsPods(_ request: CommitRequest) -> Bool {
        guard case .put(journal, let value, _)? = request.mutations.first,
            let entry = JournalEntry(value), entry.client == nil
        else { return false }
        var created: Set<Bytes> = []
        for case .modRevision(let key, 0) in request.guards { created.insert(key) }
        var (createsPods, hasReport) = (false, false)
        var sizes: [Int64] = []
        for case .put(let key, let value, _) in request.mutations.dropFirst() {
            guard let kind = ResourceKind.parse(key: key)?.kind else { return false }
            if kind == .event || kind == .resourceQuota { continue }
            guard reporting.contains(kind), kind == .pod || !created.contains(key) else {
                return false
            }
            hasReport = true
            createsPods = createsPods || created.contains(key)
            guard workloads.contains(kind) else { continue }
            guard let json = try? StoredValue(value).decode() else { return false }
            sizes.append(AppsV1.ReplicaSet(json).spec.replicas ?? 1)
        }
        return createsPods ? sizes.max() ?? .max <= replacedReplicasMax : hasReport
    }

    /// Deleting an object also takes updates: to mark it, to stop it, to remove its finalizers.
    private static func deletes(_ mutation: CommitRequest.Mutation) -> Bool {
        guard case .put(_, let value, _) = mutation else { return true }
        return (try? StoredValue(value).decode())?.path("metadata", "deletionTimestamp") != nil
    }

    private static func isHeartbeat(_ mutation: CommitRequest.Mutation) -> Bool {
        guard case .put(let key, _, _) = mutation else { return false }
        return key == journal || heartbeats.contains { key.hasPrefix($0) }
    }
}
