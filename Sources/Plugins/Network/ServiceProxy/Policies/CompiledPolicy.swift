import Basics
import Crypto
import Documents
import KernelState
import Kinds
import NetworkBudget
import Objects
import Reconciling
import Views

enum Direction: String, CaseIterable {
    case ingress, egress

    /// The selected pod's address in a packet.
    func pod(_ family: IPFamily) -> String { family.nft + (self == .ingress ? " daddr" : " saddr") }
    func peer(_ family: IPFamily) -> String {
        family.nft + (self == .ingress ? " saddr" : " daddr")
    }
}

/// One NetworkPolicy as nftables chains, which name pods only through sets. A rule's peers lead
/// to a chain with its ports, so the size is their sum. No text of the object gets into a rule.
struct CompiledPolicy {
    /// What a policy costs. docs/reference/limits.md has the limits.
    struct Size {
        static let policyMax: Size = Size(terms: 250, bytes: 128 << 10)
        static let namespaceMax: Size = Size(terms: 2_000, bytes: 512 << 10)

        /// The policy itself, its rules, its peers with selectors, and its named ports.
        var terms: Int
        /// Of the spec as JSON.
        var bytes: Int

        /// Nil within the limit.
        func excess(over limit: Size) -> String? {
            if terms > limit.terms { return "\(limit.terms) rules, selectors and port names" }
            return bytes > limit.bytes ? "\(limit.bytes >> 10) KiB of spec" : nil
        }
    }

    /// Orders the policies of a namespace, oldest first.
    let rank: String
    let size: Size
    /// For its rules, without the pods in its sets.
    let claim: MemoryClaim
    /// The pods that it isolates, and the name of their set.
    let subjects: (selector: LabelSelector, set: String)
    /// The chain that accepts what it allows, for each direction in which it isolates.
    private(set) var entries: [Direction: String] = [:]
    private(set) var chains: [String: [String]] = [:]
    private(set) var criteria: [PodGroup.Criterion] = []
    private let namespace: String
    private let warning: EventRecord
    private let family: IPFamily
    /// The addresses and TCP ports of each egress rule. Nil allows all.
    private var destinations: [(blocks: [AddressBlock]?, ports: NumberRanges?)] = []
    /// The peers of each ingress rule that names any, and what follows a match.
    private var sources: [(pods: [PodGroup.Criterion], blocks: [AddressBlock], verdict: String)] =
        []

    init(_ object: Object, family: IPFamily) {
        self.family = family
        let policy = NetworkingV1.NetworkPolicy(object)
        let spec: NetworkingV1.NetworkPolicySpec = policy.spec
        let rules: [Direction: [Rule]] = [
            .ingress: spec.ingress.map { ($0.from, $0.ports) },
            .egress: spec.egress.map { ($0.to, $0.ports) },
        ]
        namespace = object.namespace
        let created: String? = object.json.path("metadata", "creationTimestamp")?.stringValue
        rank = "\(created ?? "")/\(object.name)"
        warning = EventRecord(.warning, "NetworkPolicyRefused", "", about: object)
        let terms: Int = rules.values.joined().reduce(1) { sum, rule in
            sum + 1 + rule.peers.count { !$0.ipBlock.exists }
                + rule.ports.count { $0.port?.stringValue != nil }
        }
        size = Size(terms: terms, bytes: spec.json.bytes().count)
        claim = MemoryClaim(2_048 * terms + 8 * size.bytes, for: object)
        // A selector that cannot be used isolates every pod.
        var selector: JSON = spec.podSelector.exists ? spec.podSelector.json : [:]
        if selector.bytes().count > Size.policyMax.bytes { selector = [:] }
        subjects = (
            (try? LabelSelector(object: selector)) ?? .everything,
            Self.name("selected", namespace, selector.bytes())
        )
        for direction in Direction.allCases
        where spec.policyTypes.contains(where: { $0.lowercased() == direction.rawValue }) {
            let chain: String = Self.name(direction.rawValue, namespace, Bytes(object.name.utf8))
            entries[direction] = chain
            guard size.excess(over: .policyMax) == nil else { continue }
            chains[chain] = []
            for (index, rule) in rules[direction, default: []].enumerated() {
                add(rule, direction, to: chain, portChain: "\(chain)/\(index)")
            }
        }
    }

    /// The event for a policy that isolates its pods and allows nothing.
    func refusal(_ cause: String) -> EventRecord {
        var event: EventRecord = warning
        event.message = "The policy isolates its pods and allows nothing: \(cause)"
        return event
    }

    func lapse(on nodes: String, _ lapse: PolicyLapse) -> EventRecord {
        var event: EventRecord = warning
        event.reason = "NetworkPolicyNotEnforced"
        event.message =
            lapse.isCutOff
            ? "The policy's pods on \(nodes) are cut off, because its rules fail: \(lapse.cause)"
            : "The policy may not hold for pods that already run on \(nodes): \(lapse.cause)"
        return event
    }

    /// Whether an egress rule allows TCP to this port of a host.
    func allowsEgress(to target: AddressPort) -> Bool {
        destinations.contains { blocks, ports in
            ports?.contains(UInt128(target.port)) != false
                && blocks?.contains(where: { $0.contains(target.address) }) != false
        }
    }

    /// The further ingress rules that admit the proxies of all hosts, where a peer names any.
    func rules(for proxies: ProxySources, _ labels: PodGroup.NamespaceLabels) -> [String] {
        let matches = [ProxySources.localMatch(family), ProxySources.remoteMatch(family)]
        return sources.filter { pods, blocks, _ in
            pods.contains { $0.selectsProxy(labels) } || blocks.contains(where: proxies.overlap)
        }.flatMap { source in matches.map { $0 + source.verdict } }
    }

    /// A name for a chain or set of a namespace.
    static func name(_ role: String, _ namespace: String, _ identity: Bytes = []) -> String {
        let readable: String = NameRules.dnsLabel(namespace).isEmpty ? namespace : "-"
        let digest = SHA256.hash(data: Bytes(namespace.utf8) + [0] + identity)
        return "\(role)/\(readable)/\(Bytes(digest.prefix(10)).hex)"
    }

    private typealias Rule = (
        peers: [NetworkingV1.NetworkPolicyPeer], ports: [NetworkingV1.NetworkPolicyPort]
    )

    private mutating func add(
        _ rule: Rule, _ direction: Direction, to chain: String, portChain: String
    ) {
        let blocks: [AddressBlock] = rule.peers.compactMap { AddressBlock($0.ipBlock, family) }
        if direction == .egress {
            let ports: NumberRanges = Self.numbers(rule.ports, .tcp)
            destinations.append(
                (rule.peers.isEmpty ? nil : blocks, rule.ports.isEmpty ? nil : ports))
        }
        let earlier = criteria.count
        let peers: [String] = rule.peers.isEmpty ? [""] : matches(rule.peers, direction)
        let pods = Array(criteria[earlier...])
        let ports: [String] = rule.ports.isEmpty ? [""] : matches(rule.ports, direction)
        guard let port = ports.first, !peers.isEmpty else { return }
        var verdict: String = port + "accept"
        if ports.count > 1 || peers.count > 1 && port.contains("{") {
            chains[portChain] = ports.map { $0 + "accept" }
            verdict = "jump " + portChain
        }
        chains[chain, default: []] += peers.map { $0 + verdict }
        if direction == .ingress, !rule.peers.isEmpty { sources.append((pods, blocks, verdict)) }
    }

    /// Alternatives, each ending in a space.
    private mutating func matches(
        _ peers: [NetworkingV1.NetworkPolicyPeer], _ direction: Direction
    ) -> [String] {
        var matches: [String] = []
        var blocks: [ClosedRange<UInt128>] = []
        for peer in peers {
            guard !peer.ipBlock.exists else {
                blocks += AddressBlock(peer.ipBlock, family)?.ranges ?? []
                continue
            }
            let pods: JSON = peer.podSelector.exists ? peer.podSelector.json : [:]
            let spaces: JSON? = peer.namespaceSelector.exists ? peer.namespaceSelector.json : nil
            let criterion = PodGroup.Criterion(
                name: Self.name("peers", namespace, JSON.array([pods, spaces ?? .null]).bytes()),
                scope: spaces.map { .namespaces(LabelSelector(stored: $0)) }
                    ?? .namespace(namespace), pods: LabelSelector(stored: pods))
            criteria.append(criterion)
            matches.append("\(direction.peer(family)) @\(criterion.name) ")
        }
        if let set = NumberRanges(blocks).text({ AddressBlock.text($0, family) }) {
            matches.append("\(direction.peer(family)) \(set) ")
        }
        return matches
    }

    /// Alternatives, each ending in a space.
    private mutating func matches(
        _ ports: [NetworkingV1.NetworkPolicyPort], _ direction: Direction
    ) -> [String] {
        var matches: [String] = []
        for port in ports {
            guard let transport = TransportProtocol(field: port.protocol) else { continue }
            if let name = port.port?.stringValue {
                // A name stands for a number only on the destinations that declare it.
                let key: String = "\(name)/\(transport.rawValue.uppercased())"
                let criterion = PodGroup.Criterion(
                    name: Self.name(direction.rawValue + "-ports", namespace, Bytes(key.utf8)),
                    scope: direction == .ingress ? .namespace(namespace) : .all, port: key)
                criteria.append(criterion)
                matches.append(
                    "\(family.nft) daddr . \(transport.rawValue) dport @\(criterion.name) ")
            }
        }
        for transport: TransportProtocol in [.tcp, .udp, .sctp] {
            guard let set = Self.numbers(ports, transport).text({ String($0) }) else { continue }
            matches.append("\(transport.rawValue) dport \(set) ")
        }
        return matches
    }

    /// Of the ports that are not given by name.
    private static func numbers(
        _ ports: [NetworkingV1.NetworkPolicyPort], _ transport: TransportProtocol
    ) -> NumberRanges {
        var ranges: [ClosedRange<UInt128>] = []
        for port in ports
        where TransportProtocol(field: port.protocol) == transport && port.port?.stringValue == nil
        {
            guard let first = UInt16(port: port.port?.intValue ?? 1),
                let last = UInt16(port: port.endPort ?? port.port?.intValue ?? 65_535),
                first <= last
            else { continue }
            ranges.append(UInt128(first)...UInt128(last))
        }
        return NumberRanges(ranges)
    }
}
