import ArgumentParser
import EtcdMember
import Host
import HostFiles
import ReplicaCore

/// etcd's flags of `snapshot restore`, for the data directory of one member.
struct RestoredMemberOptions: ParsableArguments {
    @Option(help: "Restore one member with this name, for `martlet server` with etcd's flags.")
    var name: String?

    @Option(help: "All members of the new cluster: NAME=URL,...")
    var initialCluster: String?

    @Option(help: "This member's peer URL.")
    var initialAdvertisePeerUrls: String?

    @Option(help: "Gives the new cluster other ids than the old one.")
    var initialClusterToken: String?

    /// Those that were given.
    var arguments: [String] {
        let flags: KeyValuePairs<String, String?> = [
            "name": name, "initial-cluster": initialCluster,
            "initial-advertise-peer-urls": initialAdvertisePeerUrls,
            "initial-cluster-token": initialClusterToken,
        ]
        return flags.compactMap { flag in flag.value.map { "--\(flag.key)=\($0)" } }
    }

    /// The new cluster, and this member in it.
    func layout() throws(HostError) -> (ClusterLayout, ClusterLayout.Replica) {
        let options: EtcdOptions
        do {
            options = try EtcdOptions(try EtcdFlags(arguments: arguments, environment: [:]))
        } catch {
            throw HostError("\(error)")
        }
        let members: [ReplicaMember] = options.members.map {
            ReplicaMember(
                id: $0.id, name: $0.name, peerHost: $0.peerURL.host, peerPort: $0.peerURL.port)
        }
        let layout = ClusterLayout(
            restoring: members, clusterID: options.clusterID,
            isPlaintext: !options.members.contains(where: \.peerURL.isSecure))
        let position: Int = options.members.firstIndex { $0.name == options.name } ?? 0
        return (layout, layout.replicas[position])
    }
}
