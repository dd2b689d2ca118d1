import Basics
import Host
import HostFiles

/// Makes a server of a witness that is all that is left of its cluster.
enum WitnessPromotion {
    /// Returns notes, and none on any other host. After a kill it can be run again.
    static func run(in directory: DataDirectory, _ stored: StoredCluster) throws -> [String] {
        guard var host = try directory.load().joined, host.isWitness else { return [] }
        let name: String = host.identity.name
        let cluster: IPNetwork = try directory.load().network.clusterRange
        // The first /24 holds the address of DNS and the API relay.
        let ranges = stride(from: 256, through: cluster.hostMask, by: 256).lazy.compactMap {
            IPNetwork(cluster.host($0), prefixLength: 24)
        }
        let free: IPNetwork? = ranges.first { !stored.podRanges.contains(where: $0.overlaps) }
        // Without a free range, the agent waits until a lost node is removed.
        host.identity.podCIDR = free ?? IPNetwork(cluster.host(256), prefixLength: 24)
        host.identity.isWitness = nil
        host.server = nil
        let notes: [String] = try stored.adoptRuntime(directory, own: name)
        try directory.updateSettings {
            ($0.member, $0.settings) = (host, $0.settings?.without(["witness"]))
        }
        return notes + [
            "the witness \(name) is now a server, and runs pods; start it without --witness"
        ]
    }
}
