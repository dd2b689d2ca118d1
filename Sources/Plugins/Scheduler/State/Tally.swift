import Documents
import PodRules

/// A division of the nodes by the value of one label.
struct Topology: Sendable {
    static let hostname: String = "kubernetes.io/hostname"
    static let zone: String = "topology.kubernetes.io/zone"

    /// The label, and which nodes take part.
    struct Scope: Sendable, Hashable {
        var key: String
        var requiredKeys: [String] = []
        var affinity: NodeAffinity?
        var tolerations: [JSON]?
    }

    /// Each node's domain; negative if it has none.
    let domains: [Int32]
    let domainCount: Int

    init(_ scope: Scope, _ nodes: [NodeState]) {
        var numbers: [String: Int32] = [:]
        domains = nodes.map { (node: NodeState) -> Int32 in
            guard let value: String = node.labels[scope.key],
                scope.requiredKeys.allSatisfy({ node.labels[$0] != nil }),
                scope.affinity.map(node.matches) ?? true,
                scope.tolerations.map(node.isTolerated) ?? true
            else { return -1 }
            let number: Int32 = numbers[value] ?? Int32(numbers.count)
            numbers[value] = number
            return number
        }
        domainCount = numbers.count
    }
}

/// The number of certain pods in each domain of a topology, updated as pods come and go.
struct Tally: Sendable {
    enum Subject: Sendable, Hashable {
        /// Pods that match every selector.
        case pods([PodSelector], except: Footprint.Presence?)
        /// Pods that have this term.
        case carriers(AffinityTerm)
    }

    let subject: Subject
    let topology: Topology
    private var counts: [Int32]
    /// How many domains have each count, which keeps `minimum` current without a scan.
    private var histogram: [Int: Int]
    private(set) var minimum: Int = 0
    private(set) var total: Int = 0

    init(_ subject: Subject, _ topology: Topology) {
        self.subject = subject
        self.topology = topology
        counts = [Int32](repeating: 0, count: topology.domainCount)
        histogram = [0: topology.domainCount]
    }

    /// The count in the node's domain; nil if it has none.
    func count(at node: Int) -> Int? {
        let domain = Int(topology.domains[node])
        return domain < 0 ? nil : Int(counts[domain])
    }

    /// How many times the pod counts.
    func weight(of pod: Footprint, _ namespaces: [String: [String: String]]) -> Int {
        switch subject {
        case .pods(let selectors, let excluded):
            pod.presence != excluded && selectors.allSatisfy { $0.matches(pod, namespaces) } ? 1 : 0
        case .carriers(let term): pod.terms.count { $0 == term }
        }
    }

    mutating func add(_ amount: Int, at node: Int) {
        guard amount != 0, let before: Int = count(at: node) else { return }
        counts[Int(topology.domains[node])] += Int32(amount)
        total += amount
        histogram.adjust(before, by: -1)
        histogram.adjust(before + amount, by: 1)
        minimum = min(minimum, before + amount)
        while histogram[minimum] == nil { minimum += 1 }
    }
}
