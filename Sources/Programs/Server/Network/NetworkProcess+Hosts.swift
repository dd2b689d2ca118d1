import Basics
import Hosts
import Ingress
import Kinds
import ObjectCache
import Objects
import Reconciling
import ServiceProxy
import Supervisor
import Views

/// What the network process does differently on a joined host.
extension NetworkProcess {
    func topology(_ settings: NetworkSettings) -> HostTopology {
        var topology: HostTopology = settings.topology(layout)
        guard let joined, let range = joined.identity.podCIDR else { return topology }
        let address: IPAddress = joined.identity.address
        topology.nodes = [.init(name: joined.identity.name, address: address, podRange: range)]
        topology.externalAddress = nil
        topology.sourceAddress = address
        topology.hasForeignPodInterfaces =
            joined.podNetwork == .cni || (try? RuntimeSettings.read(directory))?.kind == .cri
        return topology
    }

    func makeOverlay(_ settings: NetworkSettings) throws -> Overlay? {
        guard let joined, joined.podNetwork != .cni, let range = joined.identity.podCIDR else {
            return nil
        }
        let plan = OverlayPlan(
            own: OverlayPlan.Peer(podRange: range, address: joined.identity.address),
            clusterRange: settings.clusterRange, usesVXLAN: joined.podNetwork == .vxlan)
        return try Overlay(plan, mtu: joined.podMTU)
    }

    /// Every host serves the ingress. Only servers are published, which keeps the status short.
    var joinedIngressOptions: IngressOptions? {
        guard let identity = joined?.identity else { return nil }
        let asked: NetworkOptions = kubernetes.network
        return IngressOptions(
            listenAddresses: ["0.0.0.0"],
            port: asked.ingressPort ?? (asked.ingressTLSPort == 80 ? nil : 80),
            tlsPort: asked.ingressTLSPort ?? (asked.ingressPort == 443 ? nil : 443),
            statusAddresses: identity.role == .server ? ["\(identity.address)"] : [],
            hostName: identity.name)
    }

    /// Routes to the other hosts until the task is cancelled.
    func followNodes(_ cache: ObjectCache, _ overlay: Overlay?, _ stop: StopLatch) async {
        guard joined != nil else { return }
        async let routing: Void? = overlay?.run(warn: { warn($0) })
        await ViewFollower(cache: cache, kinds: [.node]).run { view, changes in
            overlay?.observe(changes)
            guard hasPodRangeChanged(in: view) else { return }
            link?.send(.failed("the node's pod range has changed"))
            stop.raise()
        }
        await routing
    }

    /// Whether the Node has another range than this process started with, as after a restore.
    private func hasPodRangeChanged(in view: ClusterView) -> Bool {
        guard let identity = joined?.identity, let node = view.object(.node, "", identity.name),
            let range = IPNetwork(CoreV1.Node(node).spec.podCIDR)
        else { return false }
        return range != identity.podCIDR
    }
}
