public import Basics

/// Turns CPU counters into rates. It remembers the samples that clients asked for, so a node that
/// nobody monitors takes none.
public struct CPUHistory: Sendable {
    private struct Sample: Sendable {
        var time: MonotonicTime
        var node: Int64
        var containers: [String: Int64] = [:]
    }

    public static let windowMillisecondsMin: UInt64 = 500
    private static let preferredMilliseconds: UInt64 = 10_000
    private static let windowMillisecondsMax: UInt64 = 70_000

    /// Oldest first, at least a second apart.
    private var samples: [Sample] = []

    public init() {}

    /// Records a sample and returns it with rates, or nil if no earlier one is of a suitable age.
    public mutating func rated(_ usage: NodeUsage, now: MonotonicTime) -> NodeUsage? {
        func age(_ sample: Sample) -> UInt64 { now.milliseconds(since: min(sample.time, now)) }
        samples.removeAll { age($0) > Self.windowMillisecondsMax }
        while samples.count > 1, age(samples[1]) >= Self.preferredMilliseconds {
            samples.removeFirst()
        }
        if samples.allSatisfy({ age($0) >= 1_000 }) {
            var sample = Sample(time: now, node: usage.compute.cpuNanoseconds)
            for container in usage.pods.flatMap(\.containers) {
                sample.containers[container.id] = container.compute.cpuNanoseconds
            }
            samples.append(sample)
        }
        guard let base = samples.first, age(base) >= Self.windowMillisecondsMin else { return nil }
        let window = Int64(age(base))
        var result: NodeUsage = usage
        result.windowMilliseconds = age(base)
        result.compute.nanoCores = Self.rate(usage.compute, since: base.node, over: window)
        for (index, pod) in usage.pods.enumerated() {
            for (position, container) in pod.containers.enumerated() {
                let before: Int64? = base.containers[container.id]
                let life: Int64 = usage.time.microseconds - container.startedAt.microseconds
                result.pods[index].containers[position].compute.nanoCores = Self.rate(
                    container.compute, since: before ?? 0,
                    over: before == nil ? max(life / 1_000, 1_000) : window)
            }
        }
        return result
    }

    private static func rate(_ usage: ComputeUsage, since: Int64, over milliseconds: Int64) -> Int64
    {
        max(0, usage.cpuNanoseconds - since).saturatingMultiply(1_000) / milliseconds
    }
}
