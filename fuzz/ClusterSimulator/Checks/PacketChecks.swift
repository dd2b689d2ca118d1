import AgentCore
import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Sandbox

/// Sends packets between running pods through the hosts' rules, and compares the result with a
/// plain reading of the policies.
///
/// Who has an address is the runtimes' truth. Policies and labels are those that the host knows.
/// Two hosts are judged together only while both have seen every commit.
extension ClusterSimulation {
    private struct Peer {
        let uid: String
        let address: IPAddress
        let network: SimulatedNetwork
    }

    /// Checks the packets from and to one pod, or with nil all packets.
    func checkPackets(of uid: String?) {
        var peers: [Peer] = []
        for host in sandbox.hosts {
            guard let network = host.network, network.view.count(.networkPolicy) > 0 else {
                continue
            }
            for pod in host.node.runtime.sorted where pod.runs {
                guard let address = IPAddress(pod.sandbox.ip) else { continue }
                peers.append(Peer(uid: pod.sandbox.id, address: address, network: network))
            }
        }
        for source in peers {
            for target in peers where source.uid != target.uid {
                if uid == nil || uid == source.uid || uid == target.uid {
                    check(from: source, to: target)
                }
            }
        }
    }

    private func check(from source: Peer, to target: Peer) {
        let crosses: Bool = source.network !== target.network
        guard !crosses || source.network.link.isCurrent && target.network.link.isCurrent else {
            return
        }
        // The only port that a rule names, and another.
        let port: UInt16 = timeline.milliseconds % 4 == 0 ? 81 : 80
        let packet = PacketFilter.Packet(from: source.address, to: target.address, port: port)
        let known: ClusterView = target.network.view
        count("packets")
        guard source.network.filter.allows(packet, crossesHosts: crosses),
            !crosses || target.network.filter.allows(packet, crossesHosts: true),
            let from: Object = known.object(uid: source.uid),
            let to: Object = known.object(uid: target.uid)
        else { return }
        if Self.permits("egress", "to", of: from, peer: to, port, known),
            Self.permits("ingress", "from", of: to, peer: from, port, known)
        {
            return
        }
        fail(
            "policy",
            "\(from.title) (\(source.address)) reaches \(to.title) (\(target.address)):\(port)")
    }

    private static func permits(
        _ direction: String, _ list: String, of pod: Object, peer: Object, _ port: UInt16,
        _ view: ClusterView
    ) -> Bool {
        func selects(_ selector: JSON?, _ object: Object?) -> Bool {
            (selector?["matchLabels"]?.objectValue ?? JSONObject()).members.allSatisfy {
                object?.label($0.key) == $0.value.stringValue
            }
        }
        let policies: [Object] = view.all(.networkPolicy, in: pod.namespace).filter {
            $0.spec[direction] != nil && selects($0.spec["podSelector"], pod)
        }
        let rules: [JSON] = policies.flatMap { $0.spec[direction]?.elements ?? [] }
        return policies.isEmpty
            || rules.contains { rule in
                let ports: [Int64]? = rule["ports"]?.elements.compactMap { $0["port"]?.intValue }
                guard ports?.contains(Int64(port)) != false else { return false }
                return (rule[list]?.elements ?? []).contains { entry in
                    let isInScope: Bool =
                        entry["namespaceSelector"].map {
                            selects($0, view.object(.namespace, "", peer.namespace))
                        } ?? (peer.namespace == pod.namespace)
                    return isInScope && selects(entry["podSelector"], peer)
                }
            }
    }
}
