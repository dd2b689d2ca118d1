import Basics
import HostState
import Kinds
import ObjectCache
import Objects
package import Reconciling
package import ServiceProxy
import Views

/// A host's network process: the real policy and route compilers, and a kernel that holds their
/// output. It keeps its view on the host's disk, and starts from there.
package final class SimulatedNetwork {
    private static let kinds: [ResourceKind] = PolicyCompiler.kinds + [.service, .endpointSlice]

    package let link: StoreLink
    /// What the rules were last compiled from.
    package private(set) var view: ClusterView = ClusterView(kinds: SimulatedNetwork.kinds)
    package private(set) var filter: PacketFilter = PacketFilter()
    /// Grows when the filter has been written.
    package private(set) var filterVersion: Int = 0

    private unowned let node: SimulatedNode
    private var compiler: PolicyCompiler?
    private var follower: Follower?
    private var hasListed: Bool = false

    init(_ node: SimulatedNode, _ link: StoreLink) {
        self.node = node
        self.link = link
        node.onRecords = { [weak self] in self?.answerSoon() }
        start()
    }

    package var isUp: Bool { compiler != nil }

    /// Does nothing if it runs.
    package func start() {
        guard !isUp else { return }
        compiler = PolicyCompiler(nodes: [node.profile.name])
        compiler?.apply(PolicyCompiler.kinds.flatMap(view.all).map { Change(old: nil, new: $0) })
        let store: SandboxStore = link.store
        follower = Follower(link, wants: { Self.kinds.contains($0.kind) }) { [unowned self] in
            var listed: [ResourceKind: [CachedObject]] = [:]
            for kind in Self.kinds {
                listed[kind] = store.objects.objects.filter { $0.kind == kind }
            }
            hasListed = true
            take(.snapshot(listed, revision: store.revision))
        } onBatch: { [unowned self] batch in
            take(.events(batch))
        }
        answerSoon()
    }

    /// The kernel keeps the rules.
    package func stop() {
        follower?.close()
        (follower, compiler) = (nil, nil)
    }

    func clearRules() { filter = PacketFilter() }

    /// The routes of a Service on this host; nil if the process does not know the Service.
    package func routes(namespace: String, name: String) -> CompiledService? {
        guard let service: Object = view.object(.service, namespace, name),
            let everything = IPNetwork("10.0.0.0/8")
        else { return nil }
        let slices: [Object] = view.all(.endpointSlice, in: namespace).filter {
            $0.label("kubernetes.io/service-name") == name
        }
        let profile: NodeProfile = node.profile
        let host = HostTopology(
            serviceRange: everything, clusterRange: everything, hostAddress: profile.address,
            nodes: [.init(name: profile.name, address: profile.address, podRange: profile.podRange)]
        )
        return RouteCompiler.compile(
            CoreV1.Service(service), slices: slices.map { DiscoveryV1.EndpointSlice($0) },
            host: host)
    }

    private func take(_ update: CacheUpdate) {
        compiler?.apply(view.apply(update).filter { PolicyCompiler.kinds.contains($0.kind) })
        writeRules()
    }

    private func answerSoon() {
        let timeline: Timeline = node.clock.timeline
        timeline.after(timeline.jitter(8)) {
            // A policy that was stored before a pod must not arrive after it.
            self.follower?.catchUp()
            self.writeRules()
        }
    }

    private func writeRules() {
        guard hasListed, isUp else { return }
        let records: [PodRecord] = node.disk.records.filter { !$0.usesHostNetwork }
        compiler?.apply(records: [node.profile.name: records])
        compiler?.compile()
        if let compiler, filter.write(compiler) { filterVersion += 1 }
        node.disk.clearances = [:]
        for record in records {
            node.disk.clearances[record.address.description] = Clearance(
                uid: record.pod.uid, token: record.token, problem: nil)
        }
    }
}
