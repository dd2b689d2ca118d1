import Basics
import Crypto
import Documents
import Objects
import Reconciling
import Views

enum Direction: String, CaseIterable {
    case ingress, egress

    /// The selected pod's address in a packet.
    var pod: String { self == .ingress ? "ip daddr" : "ip saddr" }
    var peer: String { self == .ingress ? "ip saddr" : "ip daddr" }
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
    /// The pods that it isolates, and the name of their set.
    let subjects: (selector: LabelSelector, set: String)
    /// The chain that accepts what it allows, for each direction in which it isolates.
    private(set) var entries: [Direction: String] = [:]
    private(set) var chains: [String: [String]] = [:]
    private(set) var criteria: [PodGroup.Criterion] = []
    private let namespace: String
    private let warning: EventRecord
    private let apiRelay: AddressPort?

    /// An egress rule for the API's usual port also covers `apiRelay`.
    init(_ object: Object, apiRelay: AddressPort?) {
        self.apiRelay = apiRelay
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
        let peers: [String] = rule.peers.isEmpty ? [""] : matches(rule.peers, direction)
        let ports: [String] = rule.ports.isEmpty ? [""] : matches(rule.ports, direction)
        guard let port = ports.first, !peers.isEmpty else { return }
        var verdict: String = port + "accept"
        if ports.count > 1 || peers.count > 1 && port.contains("{") {
            chains[portChain] = ports.map { $0 + "accept" }
            verdict = "jump " + portChain
        }
        chains[chain, default: []] += peers.map { $0 + verdict }
    }

    /// Alternatives, each ending in a space.
    private mutating func matches(
        _ peers: [NetworkingV1.NetworkPolicyPeer], _ direction: Direction
    ) -> [String] {
        var matches: [String] = []
        var blocks: [ClosedRange<UInt64>] = []
        for peer in peers {
            guard !peer.ipBlock.exists else {
                blocks += Self.ranges(peer.ipBlock)
                continue
            }
            let pods: JSON = peer.podSelector.exists ? peer.podSelector.json : [:]
            let spaces: JSON? = peer.namespaceSelector.exists ? peer.namespaceSelector.json : nil
            let criterion = PodGroup.Criterion(
                name: Self.name("peers", namespace, JSON.array([pods, spaces ?? .null]).bytes()),
                scope: spaces.map { .namespaces(LabelSelector(stored: $0)) }
                    ?? .namespace(namespace), pods: LabelSelector(stored: pods))
            criteria.append(criterion)
            matches.append("\(direction.peer) @\(criterion.name) ")
        }
        if let set = Self.set(blocks, { IPAddress(v4: UInt32(clamping: $0)).description }) {
            matches.append("\(direction.peer) \(set) ")
        }
        return matches
    }

    /// Alternatives, each ending in a space.
    private mutating func matches(
        _ ports: [NetworkingV1.NetworkPolicyPort], _ direction: Direction
    ) -> [String] {
        var matches: [String] = []
        var numbers: [TransportProtocol: [ClosedRange<UInt64>]] = [:]
        for port in ports {
            guard let transport = TransportProtocol(field: port.protocol) else { continue }
            if let name = port.port?.stringValue {
                // A name stands for a number only on the destinations that declare it.
                let key: String = "\(name)/\(transport.rawValue.uppercased())"
                let criterion = PodGroup.Criterion(
                    name: Self.name(direction.rawValue + "-ports", namespace, Bytes(key.utf8)),
                    scope: direction == .ingress ? .namespace(namespace) : .all, port: key)
                criteria.append(criterion)
                matches.append("ip daddr . \(transport.rawValue) dport @\(criterion.name) ")
            } else if let first = UInt16(port: port.port?.intValue ?? 1),
                let last = UInt16(port: port.endPort ?? port.port?.intValue ?? 65_535),
                first <= last
            {
                numbers[transport, default: []].append(UInt64(first)...UInt64(last))
            }
        }
        if direction == .egress, let apiRelay,
            numbers[.tcp]?.contains(where: { $0.contains(6443) }) == true
        {
            matches.append("ip daddr \(apiRelay.address) tcp dport \(apiRelay.port) ")
        }
        for transport: TransportProtocol in [.tcp, .udp, .sctp] {
            guard let set = Self.set(numbers[transport] ?? [], { String($0) }) else { continue }
            matches.append("\(transport.rawValue) dport \(set) ")
        }
        return matches
    }

    /// None for a block that is not IPv4 or has an exception that is not.
    private static func ranges(_ block: NetworkingV1.IPBlock) -> [ClosedRange<UInt64>] {
        func range(_ text: String) -> ClosedRange<UInt64>? {
            guard let network = IPNetwork(text), let base = network.base.v4 else { return nil }
            return UInt64(base)...UInt64(base) + UInt64(network.hostMask)
        }
        let holes: [ClosedRange<UInt64>] = block.except.compactMap(range)
        guard let whole = range(block.cidr), holes.count == block.except.count else { return [] }
        var parts: [ClosedRange<UInt64>] = []
        var next: UInt64 = whole.lowerBound
        for hole in merged(holes) where hole.overlaps(whole) {
            if next < hole.lowerBound { parts.append(next...hole.lowerBound - 1) }
            next = hole.upperBound + 1
        }
        return next <= whole.upperBound ? parts + [next...whole.upperBound] : parts
    }

    private static func merged(_ ranges: [ClosedRange<UInt64>]) -> [ClosedRange<UInt64>] {
        var merged: [ClosedRange<UInt64>] = []
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if let last = merged.last, range.lowerBound <= last.upperBound + 1 {
                merged[merged.count - 1] = last.lowerBound...max(last.upperBound, range.upperBound)
            } else {
                merged.append(range)
            }
        }
        return merged
    }

    private static func set(_ ranges: [ClosedRange<UInt64>], _ text: (UInt64) -> String) -> String?
    {
        let items: [String] = merged(ranges).map {
            text($0.lowerBound) + ($0.lowerBound < $0.upperBound ? "-" + text($0.upperBound) : "")
        }
        return items.count > 1 ? "{ \(items.joined(separator: ", ")) }" : items.first
    }
}
