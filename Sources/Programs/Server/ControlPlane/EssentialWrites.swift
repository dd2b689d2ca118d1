import Basics
import Documents
import Keyspace
import Objects
import Store

/// The writes that a cluster takes although its store is out of space: those that keep nodes and
/// controllers alive and reachable, and those that delete objects.
/// See docs/internals/store/durability.md.
enum EssentialWrites {
    private static let heartbeats: [Bytes] = [
        "/registry/leases/", "/registry/minions/", "/martlet/leaders/", "/martlet/tunnels/",
    ].map { Bytes($0.utf8) }
    private static let journal: Bytes = Bytes("/martlet/journal".utf8)

    static func includes(_ command: Command) -> Bool {
        switch command {
        case .stamped(_, let command): includes(command)
        // Controllers need a lease to lead, and one for the events of their commits.
        case .leaseGrant: true
        case .commit(let request):
            request.mutations.contains(where: deletes) || request.mutations.allSatisfy(isHeartbeat)
        default: false
        }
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
