import Documents
import Objects
import Views

/// The nodes and their pods. A node is known by its index; pods are only counted, by footprint.
struct ClusterState: Sendable {
    /// Each new footprint is matched against every tally.
    private static let talliesMax: Int = 64
    private static let membershipsMax: Int = 512

    private struct TallyKey: Sendable, Hashable {
        let subject: Tally.Subject
        let scope: Topology.Scope
    }

    private(set) var nodes: [NodeState] = []
    private(set) var loads: [NodeLoad] = []
    /// By node. A stamp changes with the node or its load.
    private(set) var stamps: [Int] = []
    private(set) var nodeCount: Int = 0
    private(set) var softTaintCount: Int = 0
    private(set) var namespaces: [String: [String: String]] = [:]
    private(set) var deviceClasses: DeviceClasses = DeviceClasses()
    /// Each image's size by node.
    private(set) var images: [String: [Int: Int64]] = [:]
    /// How many pods on each node have the term.
    private var carriers: [AffinityTerm: [Int: Int]] = [:]
    private(set) var carried: CarriedTerms = CarriedTerms()
    /// Pods by the `namespace/name` of their claims.
    private(set) var claimUsers: [String: Int] = [:]
    private(set) var tallies: [Tally] = []
    /// Changes when filters and scorers must be prepared again.
    private(set) var version: Int = 0
    private var indexes: [String: Int] = [:]
    private var vacancies: [Int] = []
    /// Pods by footprint and node.
    private var groups: [Footprint: [Int: Int]] = [:]
    private var groupIndex: TraitIndex<Footprint> = TraitIndex()
    /// The tallies in which recently counted pods have a weight.
    private var memberships: [Footprint: [(tally: Int, weight: Int)]] = [:]
    private var tallyIndexes: [TallyKey: Int] = [:]
    private var topologies: [Topology.Scope: Topology] = [:]
    private var order: [Int]?

    // MARK: Nodes and namespaces

    func index(of name: String) -> Int? {
        indexes[name].flatMap { nodes[$0].exists ? $0 : nil }
    }

    /// Returns whether anything changed that filters read.
    mutating func updateNode(_ name: String, from old: Object?, to new: Object?) -> Bool {
        let index: Int = reserve(name)
        defer { releaseIfUnused(index) }
        if old?.status["images"] != new?.status["images"] {
            updateImages(index, from: old, to: new)
        }
        let state = NodeState(name: name, new)
        guard state != nodes[index] else { return false }
        if state.exists != nodes[index].exists { nodeCount += state.exists ? 1 : -1 }
        softTaintCount += state.softTaints.count - nodes[index].softTaints.count
        nodes[index] = state
        stamps[index] += 1
        dropCaches()
        return true
    }

    private mutating func updateImages(_ index: Int, from old: Object?, to new: Object?) {
        for image in old.map({ CoreV1.Node($0).status.images }) ?? [] {
            for name in image.names {
                images[name]?[index] = nil
                if images[name]?.isEmpty == true { images[name] = nil }
            }
        }
        for image in new.map({ CoreV1.Node($0).status.images }) ?? [] {
            for name in image.names { images[name, default: [:]][index] = image.sizeBytes }
        }
    }

    mutating func updateNamespace(_ name: String, labels: [String: String]?) -> Bool {
        guard namespaces[name] != labels else { return false }
        namespaces[name] = labels
        dropTallies()
        return true
    }

    mutating func update(_ classes: DeviceClasses) {
        guard classes != deviceClasses else { return }
        deviceClasses = classes
        for index in stamps.indices { stamps[index] += 1 }
        dropCaches()
    }

    /// The existing nodes with their zones interleaved, so that any run is a fair sample.
    mutating func searchOrder() -> [Int] {
        if let order { return order }
        var sizes: [String: Int] = [:]
        var ranked: [(rank: Int, node: Int)] = []
        for index in nodes.indices where nodes[index].exists {
            let zone: String = nodes[index].labels[Topology.zone] ?? ""
            sizes.adjust(zone, by: 1)
            ranked.append((sizes[zone, default: 0], index))
        }
        let made: [Int] = ranked.sorted { $0 < $1 }.map(\.node)
        order = made
        return made
    }

    private mutating func reserve(_ name: String) -> Int {
        if let index: Int = indexes[name] { return index }
        let index: Int = vacancies.popLast() ?? nodes.count
        indexes[name] = index
        if index < nodes.count {
            nodes[index] = NodeState(name: name, nil)
        } else {
            nodes.append(NodeState(name: name, nil))
            loads.append(NodeLoad())
            stamps.append(0)
            dropCaches()
        }
        return index
    }

    private mutating func releaseIfUnused(_ index: Int) {
        guard !nodes[index].exists, loads[index].pods == 0 else { return }
        indexes[nodes[index].name] = nil
        vacancies.append(index)
    }

    // MARK: Pods

    mutating func add(_ pod: Footprint, to name: String) {
        count(pod, 1, on: reserve(name))
    }

    mutating func remove(_ pod: Footprint, from name: String) {
        guard let index: Int = indexes[name], holds(pod, on: index) else { return }
        count(pod, -1, on: index)
        releaseIfUnused(index)
    }

    func holdsAnywhere(_ pod: Footprint) -> Bool { groups[pod] != nil }

    func holds(_ pod: Footprint, on node: Int) -> Bool {
        groups[pod]?[node] != nil
    }

    /// `sign` is 1 to add the pod and -1 to remove it.
    mutating func count(_ pod: Footprint, _ sign: Int, on node: Int) {
        loads[node].count(pod, sign)
        stamps[node] += 1
        let groupCount: Int = groups.count
        if groups[pod, default: [:]].adjust(node, by: sign) { groups[pod] = nil }
        if groups.count != groupCount {
            for trait in pod.traits { groupIndex.set(pod, under: trait, isPresent: sign > 0) }
        }
        for term in pod.terms {
            let known: Int = carriers.count
            if carriers[term, default: [:]].adjust(node, by: sign) { carriers[term] = nil }
            guard carriers.count != known else { continue }
            let wasConfined: Bool = carried.isConfined(term.namespace)
            carried.set(term, isPresent: sign > 0)
            if sign > 0 || wasConfined { version += 1 }
        }
        for claim in pod.claims { claimUsers.adjust("\(pod.namespace)/\(claim)", by: sign) }
        for (tally, weight) in membership(of: pod) { tallies[tally].add(sign * weight, at: node) }
    }

    private mutating func membership(of pod: Footprint) -> [(tally: Int, weight: Int)] {
        if let known = memberships[pod] { return known }
        var found: [(tally: Int, weight: Int)] = []
        for index in tallies.indices {
            let weight: Int = tallies[index].weight(of: pod, namespaces)
            if weight != 0 { found.append((index, weight)) }
        }
        if memberships.count >= Self.membershipsMax { memberships = [:] }
        memberships[pod] = found
        return found
    }

    /// The terms of placed pods that apply to this pod.
    func terms(selecting pod: Footprint) -> [AffinityTerm] {
        carried.candidates(for: pod).filter { $0.selector.matches(pod, namespaces) }
    }

    // MARK: Tallies

    /// An index into `tallies`. The pods are counted on first use only.
    mutating func tally(_ subject: Tally.Subject, over scope: Topology.Scope) -> Int {
        var placed: [Int: Int]?
        return tally(subject, over: scope, &placed)
    }

    /// The same for several topologies, with one search for the pods.
    mutating func tally(_ subject: Tally.Subject, overEach scopes: [Topology.Scope]) -> [Int] {
        var placed: [Int: Int]?
        return scopes.map { tally(subject, over: $0, &placed) }
    }

    /// `placed` holds the subject's pods by node, once they have been searched for.
    private mutating func tally(
        _ subject: Tally.Subject, over scope: Topology.Scope, _ placed: inout [Int: Int]?
    ) -> Int {
        let key = TallyKey(subject: subject, scope: scope)
        if let index: Int = tallyIndexes[key] { return index }
        let topology: Topology = topologies[scope] ?? Topology(scope, nodes)
        topologies[scope] = topology
        var tally = Tally(subject, topology)
        switch subject {
        case .carriers(let term):
            for (node, count) in carriers[term] ?? [:] { tally.add(count, at: node) }
        case .pods(let selectors, _):
            let counts: [Int: Int] = placed ?? pods(in: tally, selectors)
            placed = counts
            for (node, count) in counts { tally.add(count, at: node) }
        }
        tallyIndexes[key] = tallies.count
        tallies.append(tally)
        memberships = [:]
        return tallies.count - 1
    }

    private func pods(in tally: Tally, _ selectors: [PodSelector]) -> [Int: Int] {
        let candidates: [Set<Footprint>] = selectors.flatMap(\.traits).map { groupIndex[$0] }
        var counts: [Int: Int] = [:]
        for pod in candidates.min(by: { $0.count < $1.count }) ?? []
        where tally.weight(of: pod, namespaces) > 0 {
            counts.merge(groups[pod] ?? [:], uniquingKeysWith: +)
        }
        return counts
    }

    mutating func trimCaches() {
        if topologies.count > Self.talliesMax { topologies = [:] }
        if tallies.count > Self.talliesMax { dropTallies() }
    }

    mutating func dropCaches() {
        topologies = [:]
        order = nil
        dropTallies()
    }

    private mutating func dropTallies() {
        tallies = []
        memberships = [:]
        tallyIndexes = [:]
        version += 1
    }
}
