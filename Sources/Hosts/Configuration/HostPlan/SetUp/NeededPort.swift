package import HostFiles

package import struct Host.HostError

/// A port that must be free before a host's processes start.
package struct NeededPort: Sendable, Equatable {
    package let number: Int
    package let address: String
    /// The error is these two around the reason.
    private let subject: String
    private let advice: String

    /// The error for when the port is taken for this reason.
    package func refusal(_ reason: String) -> HostError {
        HostError("\(subject) is not free (\(reason))\(advice)")
    }

    /// Those of a local cluster. Pass `ingress` only if the cluster will serve one.
    package static func local(_ layout: ClusterLayout, ingress: NetworkOptions?) -> [NeededPort] {
        let servers: [NeededPort] = layout.activeReplicas.flatMap { replica in
            let store: [Int] =
                layout.externalStore == nil ? [replica.storePort, replica.peerPort] : []
            return (store + (layout.isStoreOnly ? [] : [replica.apiPort])).map {
                NeededPort(
                    number: $0, address: replica.host, subject: "port \($0) of \(replica.name)",
                    advice: "; choose others with --store-port and --api-port")
            }
        }
        return servers
            + (ingress?.ingressPortFlags ?? []).map { flag, port in
                NeededPort(
                    number: port, address: ClusterLayout.Replica.loopback,
                    subject: "\(flag) \(port)",
                    advice: "")
            }
    }

    /// Those of a joined host. Throws if its flags give one port two uses.
    package static func joined(_ host: HostSettings, _ network: NetworkOptions, hasReplica: Bool)
        throws(HostError) -> [NeededPort]
    {
        var ports: [(flag: String, port: Int)] = network.ingressPortFlags
        let store = Int(host.identity.storePort)
        if host.isWitness {
            ports = [("--store-port", store + 1)]
        } else if host.identity.role == .server {
            ports.append(("--api-port", Int(host.apiPort)))
            if hasReplica { ports += [("--store-port", store), ("--store-port", store + 1)] }
        }
        var seen: Set<Int> = [Int(HostSettings.relayPort)]
        for (flag, port) in ports where !seen.insert(port).inserted {
            throw HostError("\(flag): martlet uses port \(port) for something else")
        }
        return ports.map { flag, port in
            NeededPort(
                number: port,
                address: flag == "--store-port" ? "\(host.identity.address)" : "0.0.0.0",
                subject: "port \(port)", advice: "; see \(flag)")
        }
    }
}
