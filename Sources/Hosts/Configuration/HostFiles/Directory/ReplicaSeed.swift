package import Host
import ReplicaCore

/// Lays out a replica's directory from a snapshot, before the replica's first start.
package enum ReplicaSeed {
    package static func lay(
        snapshot: String, into path: String, layout: ClusterLayout, replica: ClusterLayout.Replica
    ) throws(HostError) {
        do {
            try ReplicaOpening.seed(
                directory: path, snapshot: snapshot, clusterID: layout.clusterID,
                name: replica.name, members: layout.members)
        } catch {
            throw HostError(error.description, kind: .init(error.fatalExit))
        }
    }
}
