import Basics
import Objects
import Views

/// An autoscaler's recent recommendations and changes, which its `behavior` refers to.
struct ScalingHistory {
    typealias Behavior = AutoscalingV2.HorizontalPodAutoscalerBehavior
    typealias Entry = (time: WallTime, replicas: Int64)

    /// The longest period of a policy.
    private static let periodSecondsMax: Int64 = 1800

    private var recommendations: [Entry] = []
    /// Replicas that were added (positive) or removed (negative).
    private var changes: [Entry] = []

    /// The ratios of usage to target that cause no scaling.
    static func tolerance(_ behavior: Behavior) -> ClosedRange<Double> {
        let margins: [Double] = [behavior.scaleDown, behavior.scaleUp].map { rules in
            Double(max(0, Quantity(rules.tolerance)?.milliValue ?? 100)) / 1000
        }
        return (1 - margins[0])...(1 + margins[1])
    }

    mutating func record(_ change: Entry) {
        changes.removeAll { $0.time.adding(seconds: Self.periodSecondsMax) < change.time }
        changes.append(change)
    }

    /// Moves only as far as every recommendation in the stabilization window agrees.
    mutating func stabilize(
        _ recommended: Int64, current: Int64, _ behavior: Behavior, now: WallTime
    ) -> Int64 {
        let up: Int64 = behavior.scaleUp.stabilizationWindowSeconds ?? 0
        let down: Int64 = behavior.scaleDown.stabilizationWindowSeconds ?? 300
        // A new leader has no history, and waits a full window.
        if recommendations.isEmpty { recommendations = [(now, current)] }
        recommendations.removeAll { $0.time.adding(seconds: max(up, down)) <= now }
        let window: Int64 = recommended > current ? up : down
        let recent: [Int64] = Self.within(window, recommendations, now: now)
        recommendations.append((now, recommended))
        if recommended > current { return max(current, recent.reduce(recommended) { min($0, $1) }) }
        return min(current, recent.reduce(recommended) { max($0, $1) })
    }

    /// The sizes that the policies allow now.
    func reach(from current: Int64, _ behavior: Behavior, now: WallTime) -> ClosedRange<Int64> {
        guard behavior.exists else { return 0...max(4, current * 2) }
        let down: Int64 = step(from: current, behavior.scaleDown, sign: -1, now: now)
        let up: Int64 = step(from: current, behavior.scaleUp, sign: 1, now: now)
        return (current - down)...current.saturatingAdd(up)
    }

    private func step(
        from current: Int64, _ rules: AutoscalingV2.HPAScalingRules, sign: Int64, now: WallTime
    ) -> Int64 {
        guard rules.selectPolicy != "Disabled" else { return 0 }
        let steps: [Int64] = rules.policies.map { policy in
            let moved: Int64 = Self.within(policy.periodSeconds, changes, now: now).reduce(0, +)
            let share: Int64 = (current - moved).saturatingMultiply(policy.value)
            let allowed: Int64 =
                policy.type == "Pods" ? policy.value : share.saturatingAdd(99) / 100
            return max(0, allowed.saturatingSubtract(sign * moved))
        }
        return (rules.selectPolicy == "Min" ? steps.min() : steps.max()) ?? 0
    }

    private static func within(_ seconds: Int64, _ entries: [Entry], now: WallTime) -> [Int64] {
        entries.filter { $0.time.adding(seconds: seconds) > now }.map(\.replicas)
    }
}
