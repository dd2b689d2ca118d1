/// A resource that counts towards a score.
struct WeightedResource: Sendable {
    private enum Kind: Sendable { case cpu, memory, storage, extended }

    static let standard: [WeightedResource] = [Self("cpu", weight: 1), Self("memory", weight: 1)]

    let weight: Int
    private let name: String
    private let kind: Kind

    init(_ name: String, weight: Int) {
        let kinds: [String: Kind] = ["cpu": .cpu, "memory": .memory, "ephemeral-storage": .storage]
        self.name = name
        self.weight = weight
        kind = kinds[name] ?? .extended
    }

    /// An extended resource counts only for pods that request it.
    func applies(to pod: Resources) -> Bool { kind != .extended || pod.amount(name) > 0 }

    @inline(__always) func amount(in resources: Resources) -> Double {
        let exact: Int128 =
            switch kind {
            case .cpu: resources.milliCPU
            case .memory: resources.memoryBytes
            case .storage: resources.ephemeralBytes
            case .extended: resources.amount(name)
            }
        return Double(Int64(truncatingIfNeeded: min(max(exact, 0), 0x7fff_ffff_ffff_ffff)))
    }
}

struct NodeResourcesFit: FilterPlugin, ScorePlugin {
    /// Both are percentages.
    typealias Point = (utilization: Double, score: Double)

    /// One for each combination of missing resources, so that a full node costs no allocation.
    private static let shortages: [[String]] = (0..<16).map { (bits: Int) -> [String] in
        let all: [String] = [
            "Too many pods", "Insufficient cpu", "Insufficient memory",
            "Insufficient ephemeral-storage",
        ]
        return all.indices.filter { (bit: Int) in bits & (1 << bit) != 0 }.map { all[$0] }
    }

    /// For one node. A pod may name thousands of resources.
    private static let reasonsMax: Int = 20

    let isLocal: Bool = true
    var ignored: [String] = []
    var ignoredGroups: [String] = []
    var resources: [WeightedResource] = WeightedResource.standard
    /// The score by utilization, linear between points. This one is LeastAllocated.
    var shape: [Point] = [(0, 100), (100, 0)]

    func filter(for pod: PodNeeds, _ cluster: inout ClusterState) -> Filter? {
        let wanted: Resources = pod.footprint.requests
        let extended: [Resources.Amount] = wanted.extended.filter { amount in
            !ignored.contains(amount.name)
                && !ignoredGroups.contains { amount.name.hasPrefix($0 + "/") }
        }
        return { node, cluster in
            let (used, offered) = (cluster.loads[node].requested, cluster.nodes[node].allocatable)
            var isFinal: Bool = cluster.nodes[node].podsMax <= 0
            func lacks(_ request: Int128, _ used: Int128, _ capacity: Int128) -> Bool {
                guard request > 0, request > capacity - used else { return false }
                if request > capacity { isFinal = true }
                return true
            }
            var bits: Int = Int64(cluster.loads[node].pods) < cluster.nodes[node].podsMax ? 0 : 1
            if lacks(wanted.milliCPU, used.milliCPU, offered.milliCPU) { bits |= 2 }
            if lacks(wanted.memoryBytes, used.memoryBytes, offered.memoryBytes) { bits |= 4 }
            if lacks(wanted.ephemeralBytes, used.ephemeralBytes, offered.ephemeralBytes) {
                bits |= 8
            }
            if bits == 0, extended.isEmpty { return nil }
            var reasons: [String] = Self.shortages[bits]
            for amount in extended {
                let capacity: Int128 = offered.amount(amount.name)
                if capacity <= 0, cluster.deviceClasses.backs(amount.name) { continue }
                guard lacks(amount.value, used.amount(amount.name), capacity) else { continue }
                reasons.append("Insufficient \(amount.name)")
                if reasons.count >= Self.reasonsMax { break }
            }
            return reasons.isEmpty ? nil : Refusal(reasons: reasons, isFinal: isFinal)
        }
    }

    func scorer(for pod: PodNeeds, _ cluster: inout ClusterState) -> Scorer? {
        let wanted: Resources = pod.footprint.scored
        let counted: [WeightedResource] = resources.filter { $0.applies(to: wanted) }
        return { nodes, cluster in
            var sums = [(score: Int, weight: Int)](repeating: (0, 0), count: nodes.count)
            for resource in counted {
                let request: Double = resource.amount(in: wanted)
                for (position, node) in nodes.enumerated() {
                    let capacity: Double = resource.amount(in: cluster.nodes[node].allocatable)
                    guard capacity > 0 else { continue }
                    let used: Double = resource.amount(in: cluster.loads[node].scored) + request
                    sums[position].score += resource.weight * Int(score(used * 100 / capacity))
                    sums[position].weight += resource.weight
                }
            }
            return sums.map { $0.score / max(1, $0.weight) }
        }
    }

    private func score(_ utilization: Double) -> Double {
        guard let next: Int = shape.firstIndex(where: { $0.utilization >= utilization }) else {
            return shape.last?.score ?? 0
        }
        guard next > 0 else { return shape[0].score }
        let (left, right): (Point, Point) = (shape[next - 1], shape[next])
        let slope: Double = (right.score - left.score) / (right.utilization - left.utilization)
        return left.score + slope * (utilization - left.utilization)
    }
}

/// Prefers nodes on which the pod brings the utilization of the resources closer together.
struct BalancedAllocation: ScorePlugin {
    private struct Moments {
        var count: Double = 0
        var sum: Double = 0
        var squares: Double = 0

        mutating func add(_ fraction: Double) {
            count += 1
            sum += fraction
            squares += fraction * fraction
        }

        /// 100 minus the standard deviation in percent.
        var balance: Int {
            guard count > 0 else { return 100 }
            let spread: Double = max(0, squares * count - sum * sum)
            return Int(100 * (1 - spread.squareRoot() / count))
        }
    }

    let isLocal: Bool = true
    var resources: [WeightedResource] = WeightedResource.standard

    func scorer(for pod: PodNeeds, _ cluster: inout ClusterState) -> Scorer? {
        let wanted: Resources = pod.footprint.requests
        let counted: [WeightedResource] = resources.filter { $0.applies(to: wanted) }
        guard counted.contains(where: { $0.amount(in: wanted) > 0 }) else { return nil }
        return { nodes, cluster in
            var before = [Moments](repeating: Moments(), count: nodes.count)
            var after: [Moments] = before
            for resource in counted {
                let request: Double = resource.amount(in: wanted)
                for (position, node) in nodes.enumerated() {
                    let capacity: Double = resource.amount(in: cluster.nodes[node].allocatable)
                    guard capacity > 0 else { continue }
                    let used: Double = resource.amount(in: cluster.loads[node].requested)
                    before[position].add(min(1, used / capacity))
                    after[position].add(min(1, (used + request) / capacity))
                }
            }
            return zip(before, after).map { (old: Moments, new: Moments) -> Int in
                (150 + new.balance - old.balance) / 2
            }
        }
    }
}
