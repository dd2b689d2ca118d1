package import AddressRecords
package import Basics
import Documents
import Kinds
import ObjectCache
package import Objects
package import Reconciling
import Views

/// Gives LoadBalancer Services, and those of Gateways and the ingress, their addresses from the
/// pool. It publishes an address while a Ready host announces it, or while only the lack of an
/// endpoint keeps the hosts from that.
package struct AddressAllocator: Reconciler {
    private struct NodeState: Equatable {
        let isReady: Bool
        let addresses: [IPAddress]
        /// Nil for a host that announces nothing.
        let subnets: Subnets?
        let hardware: [String]?
    }

    /// One key for all Services, because they compete for the same addresses.
    private static let key: ObjectReference = ObjectReference(.service, namespace: "", name: "")
    /// An address stays in the status while it moves to another host.
    private static let moveMilliseconds: UInt64 = 5_000
    /// A Ready holder serves on without its Lease. By this time it has a new one or a successor.
    private static let absenceMilliseconds: UInt64 = 45_000
    /// A new address is reported as unannounced after this long. A host takes less to find out that
    /// another machine has it.
    private static let startMilliseconds: UInt64 = 15_000
    /// How long such an address is passed over.
    private static let avoidMilliseconds: UInt64 = 600_000

    package let component: String = "address-allocator"

    private let source: PoolSource
    private let clusterRanges: [IPNetwork]
    private let apiAddress: IPAddress?
    private let servesLoadBalancers: Bool
    /// The LoadBalancer Services, and those that still have a record of an address.
    private var services: Set<ObjectReference> = []
    private var nodes: [String: NodeState] = [:]
    private var leases: [IPAddress: AddressLease] = [:]
    private var apiLeases: Set<IPAddress> = []
    /// Until when an address whose Lease for the API has ended may only be moving.
    private var apiMoves: [IPAddress: MonotonicTime] = [:]
    /// Since when an assigned address has had no host.
    private var silences: [IPAddress: MonotonicTime] = [:]
    /// Until when an address is taken to be another machine's.
    private var foreign: [IPAddress: MonotonicTime] = [:]
    /// The warnings about annotations by each Service's UID, so that each is recorded once.
    private var warnings: [String: [String]] = [:]

    /// Without `servesLoadBalancers`, only Gateways and the ingress get addresses.
    package init(
        _ source: PoolSource, clusterRanges: [IPNetwork] = [], apiAddress: IPAddress? = nil,
        servesLoadBalancers: Bool = true
    ) {
        self.source = source
        self.clusterRanges = clusterRanges
        self.apiAddress = apiAddress
        self.servesLoadBalancers = servesLoadBalancers
    }

    package var observedKinds: [ResourceKind]? {
        [.service, .endpointSlice, .node, .lease, .configMap]
    }

    package mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        switch change.kind {
        case .service:
            let isWanted: Bool =
                change.new.map {
                    $0.spec["type"] == "LoadBalancer" || !ServiceAddress.all(of: $0).isEmpty
                } == true
            if isWanted {
                services.insert(change.reference)
            } else if services.remove(change.reference) == nil {
                return
            }
        case .endpointSlice:
            for reference in change.services where services.contains(reference) {
                if view[reference].map(Eligibility.needsEndpoint) == true { dirty.mark(Self.key) }
            }
            return
        case .node:
            let state: NodeState? = change.new.map(Self.state)
            guard state != nodes[change.latest.name] else { return }
            nodes[change.latest.name] = state
        case .lease:
            let (old, new) = (
                change.old.flatMap(AddressLease.init), change.new.flatMap(AddressLease.init)
            )
            guard old != new else { return }
            if let old, old.scope == .pool { leases[old.address] = nil }
            if let new, new.scope == .pool { leases[new.address] = new }
            if let old, old.scope == .api {
                apiLeases.remove(old.address)
                apiMoves[old.address] = view.uptime.advanced(milliseconds: Self.moveMilliseconds)
            }
            if let new, new.scope == .api { apiLeases.insert(new.address) }
        default:
            guard AddressPool.isStored(in: change.latest) else { return }
        }
        if !services.isEmpty { dirty.mark(Self.key) }
    }

    package mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan = Plan()
        let view: ClusterView = context.view
        let configMap: Object? = view.object(.configMap, AddressPool.namespace, AddressPool.name)
        let objects: [Object] = services.compactMap { view[$0] }.sorted(by: Self.precedes)
        var assignment: Assignment = makeAssignment(objects, uptime: view.uptime)
        let earlierSilences: [IPAddress: MonotonicTime] = silences
        silences = [:]
        warnOfAnnotations(objects, &plan)
        // Services that ask for a specific address come first, so that no other Service gets it by
        // chance.
        let asks: (Object) -> Bool = { !ServiceAddress.wishes(of: $0).isEmpty }
        for service in objects.filter(asks) + objects.filter({ !asks($0) }) {
            let old: [ServiceAddress] = ServiceAddress.all(of: service)
            var new: [ServiceAddress] = []
            if let problem = problem(withClassOf: service) {
                let family = service.clusterIPs.first?.family ?? .ipv4
                new = [ServiceAddress(family, lacking: .notUsable, problem)]
            } else if servesLoadBalancers || ServiceAddress.isForProxy(service),
                source.serves(service, configMap: configMap) || hasStrayWish(service, configMap)
            {
                new = assignment.choose(
                    for: service, from: source.pool(for: service, configMap: configMap))
            } else if old.isEmpty {
                continue
            }
            let isIdle: Bool = Self.awaitsEndpoint(service, in: view)
            new = new.map { one in
                guard let address = one.address else { return one }
                let since: MonotonicTime = earlierSilences[address] ?? view.uptime
                return progress(
                    of: one, address, silentSince: since, isIdle: isIdle, view.uptime, &plan
                ).kept(because: one.obstacle)
            }
            for one in new
            where !old.contains(one) && Self.isProblem(one.state) && !one.awaitsEndpoint
                || one.obstacle != nil && !old.contains(where: { $0.obstacle == one.obstacle })
            {
                plan.record(
                    EventRecord(.warning, "SyncLoadBalancerFailed", one.message, about: service))
            }
            plan.update(service, to: ServiceAddress.recording(new, in: service, now: context.now))
        }
        if let end = (Array(foreign.values) + apiMoves.values).min() {
            _ = plan.isDue(end, uptime: view.uptime)
        }
        return plan
    }

    /// A Service that another load balancer serves may be meant for MetalLB itself.
    private mutating func warnOfAnnotations(_ services: [Object], _ plan: inout Plan) {
        let earlier: [String: [String]] = warnings
        warnings = [:]
        for service in services
        where ServiceAddress.isForProxy(service)
            || servesLoadBalancers && CoreV1.Service(service).spec.loadBalancerClass == nil
        {
            for text in MetalLB.warnings(about: service) {
                warnings[service.uid, default: []].append(text)
                if earlier[service.uid]?.contains(text) == true { continue }
                plan.record(EventRecord(.warning, "Unsupported", text, about: service))
            }
        }
    }

    /// Nil unless the Service has one of Martlet's classes and cannot be served in it.
    private func problem(withClassOf service: Object) -> String? {
        let spec = CoreV1.Service(service).spec
        guard spec.type == "LoadBalancer", let name = spec.loadBalancerClass else { return nil }
        if name == ServiceAddress.gatewayClass, !ServiceAddress.isForGateway(service) {
            return "the class \(name) is only for the Service made for a Gateway"
        }
        guard name == IngressIdentity.loadBalancerClass else { return nil }
        if let problem = IngressIdentity.problem(of: service) {
            return "the class \(name) \(problem)"
        }
        return source == .stored ? nil : "the class \(name) is only for joined hosts"
    }

    /// Whether a Service with a pool's address asks for one that no node has either.
    private func hasStrayWish(_ service: Object, _ configMap: Object?) -> Bool {
        guard service.spec["type"] == "LoadBalancer", service.spec["loadBalancerClass"] == nil,
            source.pool(for: service, configMap: configMap) != nil,
            ServiceAddress.all(of: service).contains(where: { $0.address != nil }),
            let wish = ServiceAddress.wishes(of: service).first
        else { return false }
        return !nodes.values.flatMap(\.addresses).contains { $0 == IPAddress(wish) }
    }

    private mutating func makeAssignment(_ services: [Object], uptime: MonotonicTime) -> Assignment
    {
        foreign = foreign.filter { $0.value > uptime }
        apiMoves = apiMoves.filter { $0.value > uptime }
        for lease in leases.values {
            foreign[lease.address] =
                lease.answeredBy == nil
                ? nil : uptime.advanced(milliseconds: Self.avoidMilliseconds)
        }
        var assignment = Assignment(services)
        assignment.foreign = Set(foreign.keys)
        assignment.api = apiLeases.union(apiMoves.keys).union(apiAddress.map { [$0] } ?? [])
        guard source == .stored else { return assignment }
        assignment.clusterRanges = clusterRanges
        let reported: [Subnets] = nodes.values.compactMap(\.subnets)
        assignment.subnets = reported.isEmpty ? nil : Subnets(reported.flatMap(\.ranges))
        for (name, node) in nodes.sorted(by: { $0.key > $1.key }) {
            for address in node.addresses { assignment.nodes[address] = name }
        }
        return assignment
    }

    /// The record of an address as its lease now has it. An idle Service waits for an endpoint.
    private mutating func progress(
        of record: ServiceAddress, _ address: IPAddress, silentSince since: MonotonicTime,
        isIdle: Bool, _ uptime: MonotonicTime, _ plan: inout Plan
    ) -> ServiceAddress {
        guard source == .stored else {
            return ServiceAddress(address, .local, "is on this machine")
        }
        if let lease = leases[address], nodes[lease.holder]?.isReady == true {
            guard let other = lease.answeredBy else {
                return ServiceAddress(address, announcedBy: lease.holder)
            }
            // The machine may be a host that serves on without its Lease.
            let isHost = nodes.values.contains { $0.hardware?.contains(other) == true }
            guard isHost, record.wasAnnounced else {
                return ServiceAddress(
                    address, .inUse, "is in use: the machine \(other) answers for it")
            }
        }
        if isIdle, foreign[address] == nil { return record.awaitingEndpoint }
        silences[address] = since
        let patience: UInt64 =
            record.holder.map {
                nodes[$0]?.isReady == true ? Self.absenceMilliseconds : Self.moveMilliseconds
            } ?? Self.startMilliseconds
        if record.awaitsEndpoint || record.state != .unannounced && record.state != .neverAnnounced,
            !plan.isDue(since.advanced(milliseconds: patience), uptime: uptime)
        {
            return record
        }
        return ServiceAddress(
            address, record.isUnknown || record.state == .assigned ? .neverAnnounced : .unannounced,
            "is not announced: no Ready host on its subnet can serve it")
    }

    /// A Service that has the nodes' addresses keeps them until its own is announced.
    private static func awaitsEndpoint(_ service: Object, in view: ClusterView) -> Bool {
        Eligibility.needsEndpoint(service) && !ServiceAddress.isOnNodes(service)
            && !Eligibility.hasEndpoint(in: view.endpointSlices(of: ObjectReference(service)))
    }

    private static func isProblem(_ state: ServiceAddress.State) -> Bool {
        ![.pending, .assigned, .announced, .local].contains(state)
    }

    private static func precedes(_ one: Object, _ other: Object) -> Bool {
        (one.creationTimestamp?.seconds ?? 0, ObjectReference(one))
            < (other.creationTimestamp?.seconds ?? 0, ObjectReference(other))
    }

    private static func state(of object: Object) -> NodeState {
        NodeState(
            isReady: Eligibility.isReady(object),
            addresses: CoreV1.Node(object).status.addresses.compactMap { IPAddress($0.address) },
            subnets: Eligibility.takesTraffic(object) ? Subnets(of: object) : nil,
            hardware: HardwareAddresses.of(object))
    }
}
