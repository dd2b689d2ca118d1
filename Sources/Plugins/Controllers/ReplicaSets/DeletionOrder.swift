import Basics
import Objects

/// Which pods a shrinking ReplicaSet gives up first: those whose loss costs least.
struct DeletionOrder {
    /// What the order reads of a pod.
    final class Rank: Sendable {
        let name: String
        let uid: String
        let node: String
        let phase: Int
        let isReady: Bool
        let cost: Int64
        let readySince: WallTime?
        let restarts: (main: Int64, sidecars: Int64)
        let created: WallTime

        init(_ pod: Object) {
            (name, uid, node) = (pod.name, pod.uid, pod.podNode)
            phase = DeletionOrder.phaseRank(pod.podPhase)
            cost =
                pod.annotation("controller.kubernetes.io/pod-deletion-cost").flatMap { Int64($0) }
                ?? 0
            (isReady, readySince, restarts) = (pod.podIsReady, pod.podReadySince, pod.podRestarts)
            created = pod.creationTimestamp ?? WallTime(microseconds: 0)
        }
    }

    let now: WallTime

    func sorted(_ pods: [Object]) -> [Object] {
        positions(of: pods.map(Rank.init), related: []).map { pods[$0] }
    }

    /// - Parameter related: active pods of every ReplicaSet of the same owner.
    func positions(of pods: [Rank], related: [Rank]) -> [Int] {
        var onNode: [String: Int] = [:]
        for pod in related { onNode[pod.node, default: 0] += 1 }
        let siblings: [Int] = pods.map { onNode[$0.node] ?? 0 }
        return pods.indices.sorted {
            goesBefore(pods[$0], pods[$1], extraSiblings: siblings[$0] - siblings[$1])
        }
    }

    private static func phaseRank(_ phase: String) -> Int {
        switch phase {
        case "Pending": 0
        case "Unknown": 1
        default: 2
        }
    }

    private func goesBefore(_ left: Rank, _ right: Rank, extraSiblings: Int) -> Bool {
        if left.node.isEmpty != right.node.isEmpty { return left.node.isEmpty }
        if left.phase != right.phase { return left.phase < right.phase }
        if left.isReady != right.isReady { return !left.isReady }
        if left.cost != right.cost { return left.cost < right.cost }
        if extraSiblings != 0 { return extraSiblings > 0 }
        if left.isReady, left.readySince != right.readySince {
            guard let leftTime = left.readySince else { return true }
            guard let rightTime = right.readySince else { return false }
            return isYounger(left, leftTime, right, rightTime)
        }
        if left.restarts != right.restarts { return left.restarts > right.restarts }
        if left.created != right.created {
            return isYounger(left, left.created, right, right.created)
        }
        return left.uid < right.uid
    }

    /// Ages count by powers of two, so that among pods of about the same age chance decides.
    private func isYounger(
        _ left: Rank, _ leftTime: WallTime, _ right: Rank, _ rightTime: WallTime
    ) -> Bool {
        let leftAge = logarithm(since: leftTime)
        let rightAge = logarithm(since: rightTime)
        return leftAge == rightAge ? left.uid < right.uid : leftAge < rightAge
    }

    private func logarithm(since time: WallTime) -> Int {
        let age = now.microseconds - time.microseconds
        return age <= 0 ? -1 : Int64.bitWidth - 1 - age.saturatingMultiply(1000).leadingZeroBitCount
    }
}
