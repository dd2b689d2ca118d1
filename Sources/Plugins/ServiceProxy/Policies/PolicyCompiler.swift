import Basics
import Documents
import Kinds
package import Objects
package import Reconciling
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
package struct PolicyCompiler {
    package static let kinds: [ResourceKind] = [.networkPolicy, .namespace, .pod]

    private(set) var ingress: Isolation = Isolation()
    private(set) var egress: Isolation = Isolation()
    private(set) var localAddresses: Set<IPAddress> = []
    private let nodes: [String]
    private var groups: PodGroups = PodGroups()
    /// Those with pods on this host. Nil before the first compilation.
    private var namespaces: Set<String>?
    private var namespaceMatchers: [LabelSelector] = []

    package init(nodes: [String]) { self.nodes = nodes }

    /// Takes every change of the view. Returns false if they cannot alter this host's rules.
    package mutating func update(_ view: ClusterView, _ changes: [Change]) -> Bool {
        var isOutdated: Bool = namespaces == nil
        for change in changes {
            if change.kind == .pod, groups.apply(change) { isOutdated = true }
            if !isOutdated {
                isOutdated = [change.old, change.new].contains { $0.map(isInput) == true }
            }
        }
        if isOutdated { compile(view) }
        return isOutdated
    }

    private func isInput(_ object: Object) -> Bool {
        if object.kind == .pod { return nodes.contains(CoreV1.Pod(object).spec.nodeName) }
        if object.kind == .namespace { return namespaceMatchers.contains { $0.matches(object) } }
        return namespaces?.contains(object.namespace) == true
    }

    private mutating func compile(_ view: ClusterView) {
        (ingress, egress, namespaceMatchers) = (Isolation(), Isolation(), [])
        let local: [Object] = nodes.flatMap { view.pods(onNode: $0) }
            .filter(PodGroups.isOnPodNetwork)
        localAddresses = Self.addresses(local)
        let byNamespace: [String: [Object]] = Dictionary(grouping: local, by: \.namespace)
        namespaces = Set(byNamespace.keys)
        for (namespace, pods) in byNamespace.sorted(by: { $0.key < $1.key }) {
            for policy in view.all(.networkPolicy, in: namespace) {
                add(policy, candidates: pods, view)
            }
        }
        groups.removeUnused()
    }

    private mutating func add(_ policy: Object, candidates: [Object], _ view: ClusterView) {
        let spec: NetworkingV1.NetworkPolicySpec = NetworkingV1.NetworkPolicy(policy).spec
        let pods: [Object] = Self.select(candidates, by: spec.podSelector)
        let addresses: Set<IPAddress> = Self.addresses(pods)
        if spec.policyTypes.contains("Ingress") {
            ingress.isolated.formUnion(addresses)
            if addresses.count < pods.count { ingress.awaitsAddress = true }
            for rule in spec.ingress where !addresses.isEmpty {
                let targets: [ResolvedPort] = Self.resolve(rule.ports) {
                    pods.compactMap(PodGroups.membership($0))
                }
                for peers in resolve(rule.from, in: policy.namespace, view) {
                    ingress.rules += targets.map { ports, owners in
                        Isolation.Rule(pods: owners ?? addresses, peers: peers, ports: ports)
                    }
                }
            }
        }
        guard spec.policyTypes.contains("Egress") else { return }
        egress.isolated.formUnion(addresses)
        if addresses.count < pods.count { egress.awaitsAddress = true }
        for rule in spec.egress where !addresses.isEmpty {
            let targets: [ResolvedPort] = Self.resolve(rule.ports) {
                groups.members($0, in: nil, view)
            }
            for peers in resolve(rule.to, in: policy.namespace, view) {
                egress.rules += targets.map { ports, owners in
                    let narrowed: Isolation.Peers? = owners.map { .pods($0.filter(peers.contains)) }
                    return Isolation.Rule(pods: addresses, peers: narrowed ?? peers, ports: ports)
                }
            }
        }
    }

    private mutating func resolve(
        _ peers: [NetworkingV1.NetworkPolicyPeer], in namespace: String, _ view: ClusterView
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
                namespaceMatchers.append(LabelSelector(stored: peer.namespaceSelector.json))
                names = Self.select(view.all(.namespace), by: peer.namespaceSelector).map(\.name)
            }
            let selector: JSON = peer.podSelector.exists ? peer.podSelector.json : [:]
            let members: [PodGroups.Member] = names.flatMap {
                groups.members(.labels(selector), in: $0, view)
            }
            return .pods(Set(members.map(\.address)))
        }
    }

    /// A port name stands for a number only on the pods that declare it: its `owners`.
    private typealias ResolvedPort = (ports: Isolation.Ports?, owners: Set<IPAddress>?)

    private static func resolve(
        _ ports: [NetworkingV1.NetworkPolicyPort],
        members: (PodGroups.Criterion) -> [PodGroups.Member]
    ) -> [ResolvedPort] {
        var resolved: [ResolvedPort] = ports.isEmpty ? [(nil, nil)] : []
        for port in ports {
            guard let transport = TransportProtocol(field: port.protocol ?? "TCP") else { continue }
            if let name = port.port?.stringValue {
                var owners: [UInt16: Set<IPAddress>] = [:]
                for member in members(.port(name: name, transport)) {
                    owners[member.port, default: []].insert(member.address)
                }
                for (number, addresses) in owners.sorted(by: { $0.key < $1.key }) {
                    resolved.append(((transport, number...number), addresses))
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

    private static func select(_ objects: [Object], by selector: MetaV1.LabelSelector) -> [Object] {
        let matcher = LabelSelector(stored: selector.json)
        return selector.exists ? objects.filter { matcher.matches($0) } : objects
    }

    private static func addresses(_ pods: [Object]) -> Set<IPAddress> {
        Set(pods.compactMap(PodGroups.address))
    }
}
