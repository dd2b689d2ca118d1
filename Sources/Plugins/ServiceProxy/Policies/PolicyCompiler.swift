import Basics
import Documents
import Informers
import Kinds
import Objects
import Views

/// What the NetworkPolicies allow the pods of one host, in one direction.
struct Isolation {
    struct Rule {
        var pods: Set<IPAddress>
        var peers: Peers
        /// Nil allows every protocol.
        var ports: Ports?
    }

    enum Peers {
        case all
        case pods(Set<IPAddress>)
        case block(IPNetwork, except: [IPNetwork])

        func contains(_ address: IPAddress) -> Bool {
            switch self {
            case .all: true
            case .pods(let addresses): addresses.contains(address)
            case .block(let range, let except):
                range.contains(address) && !except.contains { $0.contains(address) }
            }
        }
    }

    typealias Ports = (transport: TransportProtocol, range: ClosedRange<UInt16>)

    /// Pods that have only the connections which `rules` allow.
    var isolated: Set<IPAddress> = []
    var rules: [Rule] = []
    /// Whether a policy selects a pod that has not reported its address yet.
    var awaitsAddress: Bool = false
}

/// Resolves the selectors and port names of NetworkPolicies to addresses and numbers.
struct PolicyCompiler {
    private(set) var ingress: Isolation = Isolation()
    private(set) var egress: Isolation = Isolation()
    let localAddresses: Set<IPAddress>
    private let view: ClusterView

    init(_ view: ClusterView, nodes: [String]) {
        self.view = view
        let local: [Object] = nodes.flatMap { view.pods(onNode: $0) }.filter(Self.isOnPodNetwork)
        localAddresses = Self.addresses(local)
        for namespace in Set(local.map(\.namespace)).sorted() {
            let pods: [Object] = local.filter { $0.namespace == namespace }
            for policy in view.all(.networkPolicy, in: namespace) { add(policy, candidates: pods) }
        }
    }

    private mutating func add(_ policy: Object, candidates: [Object]) {
        let spec: NetworkingV1.NetworkPolicySpec = NetworkingV1.NetworkPolicy(policy).spec
        let pods: [Object] = Self.select(candidates, by: spec.podSelector)
        let addresses: Set<IPAddress> = Self.addresses(pods)
        if spec.policyTypes.contains("Ingress") {
            ingress.isolated.formUnion(addresses)
            if addresses.count < pods.count { ingress.awaitsAddress = true }
            for rule in spec.ingress where !addresses.isEmpty {
                for peers in resolve(rule.from, in: policy.namespace) {
                    ingress.rules += Self.resolve(rule.ports, on: pods).map { ports, owners in
                        Isolation.Rule(pods: owners ?? addresses, peers: peers, ports: ports)
                    }
                }
            }
        }
        guard spec.policyTypes.contains("Egress") else { return }
        egress.isolated.formUnion(addresses)
        if addresses.count < pods.count { egress.awaitsAddress = true }
        for rule in spec.egress where !addresses.isEmpty {
            let targets: [ResolvedPort] = Self.resolve(rule.ports, on: view.all(.pod))
            for peers in resolve(rule.to, in: policy.namespace) {
                egress.rules += targets.map { ports, owners in
                    let narrowed: Isolation.Peers? = owners.map { .pods($0.filter(peers.contains)) }
                    return Isolation.Rule(pods: addresses, peers: narrowed ?? peers, ports: ports)
                }
            }
        }
    }

    private func resolve(
        _ peers: [NetworkingV1.NetworkPolicyPeer], in namespace: String
    ) -> [Isolation.Peers] {
        guard !peers.isEmpty else { return [.all] }
        return peers.compactMap { (peer: NetworkingV1.NetworkPolicyPeer) -> Isolation.Peers? in
            if peer.ipBlock.exists {
                let except: [IPNetwork] = peer.ipBlock.except.compactMap { IPNetwork($0) }
                guard let range = IPNetwork(peer.ipBlock.cidr), !range.base.isIPv6,
                    except.count(where: { !$0.base.isIPv6 }) == peer.ipBlock.except.count
                else { return nil }
                return .block(range, except: except)
            }
            var names: [String] = [namespace]
            if peer.namespaceSelector.exists {
                names = Self.select(view.all(.namespace), by: peer.namespaceSelector).map(\.name)
            }
            let pods: [Object] = names.flatMap { view.all(.pod, in: $0) }
            return .pods(Self.addresses(Self.select(pods, by: peer.podSelector)))
        }
    }

    /// A port name stands for a number only on the pods that declare it: its `owners`.
    private typealias ResolvedPort = (ports: Isolation.Ports?, owners: Set<IPAddress>?)

    private static func resolve(
        _ ports: [NetworkingV1.NetworkPolicyPort], on pods: @autoclosure () -> [Object]
    ) -> [ResolvedPort] {
        var resolved: [ResolvedPort] = ports.isEmpty ? [(nil, nil)] : []
        for port in ports {
            guard let transport = TransportProtocol(field: port.protocol ?? "TCP") else { continue }
            if let name = port.port?.stringValue {
                var owners: [UInt16: [Object]] = [:]
                for pod in pods() {
                    guard let number = number(of: name, transport, in: pod) else { continue }
                    owners[number, default: []].append(pod)
                }
                for (number, pods) in owners.sorted(by: { $0.key < $1.key }) {
                    resolved.append(((transport, number...number), addresses(pods)))
                }
            } else if let first = UInt16(port: port.port?.intValue ?? 1),
                let last = UInt16(port: port.endPort ?? port.port?.intValue ?? 65_535),
                first <= last
            {
                resolved.append(((transport, first...last), nil))
            }
        }
        return resolved
    }

    private static func number(
        of name: String, _ transport: TransportProtocol, in pod: Object
    ) -> UInt16? {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let ports: [CoreV1.ContainerPort] = (spec.containers + spec.initContainers).flatMap(\.ports)
        return ports.first { $0.name == name && TransportProtocol(field: $0.protocol) == transport }
            .flatMap { UInt16(port: $0.containerPort) }
    }

    private static func select(_ objects: [Object], by selector: MetaV1.LabelSelector) -> [Object] {
        let matcher: LabelMatcher = LabelMatcher(selector.json)
        return selector.exists ? objects.filter { matcher.matches($0) } : objects
    }

    /// A finished pod keeps its address in its status, but another pod may have it by now.
    private static func isOnPodNetwork(_ object: Object) -> Bool {
        let pod: CoreV1.Pod = CoreV1.Pod(object)
        return !pod.spec.hostNetwork && !["Succeeded", "Failed"].contains(pod.status.phase)
    }

    private static func addresses(_ pods: [Object]) -> Set<IPAddress> {
        let texts: [String] = pods.filter(isOnPodNetwork).map { CoreV1.Pod($0).status.podIP }
        return Set(texts.compactMap(IPAddress.init(routable:)))
    }
}
