import Basics
import Documents
import Objects
import Views

/// The size that one metric asks for.
struct Recommendation {
    let replicas: Int64
    /// Names the metric in messages.
    let name: String
    let status: AutoscalingV2.MetricStatus
}

/// Turns a value of each pod, its usage of a resource or a custom metric, into a number of
/// replicas. Amounts are in thousandths.
struct PodMetric {
    /// Sums over a group of pods.
    private struct Group {
        var pods: Double = 0
        /// The requests for a utilization target, otherwise 1 for each pod.
        var weight: Double = 0
        var usage: Double = 0

        mutating func add(pods: Double = 1, weight: Double, usage: Double = 0) {
            self.pods += pods
            self.weight += weight
            self.usage += usage
        }
    }

    /// A pod's CPU use may still reflect its startup for this long.
    private static let startupSeconds: Int64 = 300
    /// A pod whose readiness last changed this soon after its start has never been ready.
    private static let firstReadinessSeconds: Int64 = 30

    /// The name of a resource, or of the custom metric.
    private let resource: String
    private let container: String?
    private let custom: AutoscalingV2.MetricIdentifier?
    private let isUtilization: Bool
    /// The wanted usage for each unit of weight.
    private let goal: Double

    init(_ metric: AutoscalingV2.MetricSpec) throws(MetricError) {
        let target: AutoscalingV2.MetricTarget
        switch metric.type {
        case "Resource": (resource, target) = (metric.resource.name, metric.resource.target)
        case "ContainerResource":
            (resource, target) = (metric.containerResource.name, metric.containerResource.target)
        case "Pods": (resource, target) = (metric.pods.metric.name, metric.pods.target)
        default: throw MetricError("\"\(metric.type)\" is not a type of metric")
        }
        container = metric.type == "ContainerResource" ? metric.containerResource.container : nil
        custom = metric.type == "Pods" ? metric.pods.metric : nil
        isUtilization = target.averageValue == nil && custom == nil
        let percent = Double(isUtilization ? target.averageUtilization ?? 0 : 0)
        goal = Self.amount(target.averageValue) ?? percent / 100
        guard goal > 0 else { throw MetricError("the target for \(resource) is not positive") }
    }

    private var name: String { container.map { "\(resource) of container \($0)" } ?? resource }

    /// `list` holds a sample for each pod. A ratio within `tolerance` changes nothing.
    func recommend(
        current: Int64, pods: [Object], list: JSON, tolerance: ClosedRange<Double>, now: WallTime
    ) throws(MetricError) -> Recommendation {
        var samples: [String: JSON] = [:]
        for item in list["items"]?.elements ?? [] {
            let pod: JSON? = item[custom == nil ? "metadata" : "describedObject"]
            samples[pod?["name"]?.stringValue ?? ""] = item
        }
        var (measured, missing, starting) = (Group(), Group(), Group())
        for pod in pods where pod.podIsActive {
            let weight: Double = isUtilization ? try request(of: CoreV1.Pod(pod)) : 1
            let sample: JSON = samples[pod.name] ?? .null
            let used: Double? = usage(in: sample)
            if pod.podPhase == "Pending" || (used != nil && isStarting(pod, sample, now: now)) {
                starting.add(weight: weight)
            } else if let used {
                measured.add(weight: weight, usage: used)
            } else {
                missing.add(weight: weight)
            }
        }
        guard measured.pods > 0 else { throw MetricError("no ready pod has a sample for \(name)") }
        guard measured.weight > 0 else { throw MetricError("the requests for \(name) are zero") }
        // Pods without a usable sample get the value that works against the change.
        let grows: Bool = ratio(measured) > 1
        var all: Group = measured
        if grows {
            all.add(pods: missing.pods + starting.pods, weight: missing.weight + starting.weight)
        } else {
            let full: Double = missing.weight * (isUtilization ? max(1, goal) : goal)
            all.add(pods: missing.pods, weight: missing.weight, usage: full)
        }
        var replicas: Int64 = current
        if !tolerance.contains(ratio(all)), (ratio(all) > 1) == grows {
            // The margin keeps a rounding error from adding a pod.
            let needed = Int64(saturating: (ratio(all) * all.pods - 1e-9).rounded(.up))
            replicas = grows ? max(needed, current) : min(needed, current)
        }
        return Recommendation(replicas: replicas, name: name, status: status(measured))
    }

    private func ratio(_ group: Group) -> Double { group.usage / (group.weight * goal) }

    private func status(_ group: Group) -> AutoscalingV2.MetricStatus {
        var value = AutoscalingV2.MetricValueStatus()
        let average = Quantity(milli: Int64(saturating: group.usage / group.pods))
        value.averageValue = .string(average.canonical)
        if isUtilization {
            value.averageUtilization = Int64(Int32(saturating: group.usage * 100 / group.weight))
        }
        var status = AutoscalingV2.MetricStatus()
        if let custom {
            status.type = "Pods"
            status.pods.metric = custom
            status.pods.current = value
        } else if let container {
            status.type = "ContainerResource"
            status.containerResource.name = resource
            status.containerResource.container = container
            status.containerResource.current = value
        } else {
            status.type = "Resource"
            status.resource.name = resource
            status.resource.current = value
        }
        return status
    }

    private func request(of pod: CoreV1.Pod) throws(MetricError) -> Double {
        if container == nil, let whole = Self.amount(pod.spec.resources.requests[resource]) {
            return whole
        }
        let sidecars = pod.spec.initContainers.filter { $0.restartPolicy == "Always" }
        var total: Double = 0
        for one in pod.spec.containers + sidecars where container == nil || container == one.name {
            guard let request: Double = Self.amount(one.resources.requests[resource]) else {
                throw MetricError(
                    "container \(one.name) of pod \(pod.metadata.name) has no \(resource) request")
            }
            total += request
        }
        return total
    }

    private func usage(in sample: JSON) -> Double? {
        guard custom == nil else { return Self.amount(sample["value"]) }
        var total: Double?
        for one in sample["containers"]?.elements ?? []
        where container == nil || container == one["name"]?.stringValue {
            guard let used: Double = Self.amount(one.path("usage", resource)) else { return nil }
            total = (total ?? 0) + used
        }
        return total
    }

    private func isStarting(_ pod: Object, _ sample: JSON, now: WallTime) -> Bool {
        guard custom == nil, resource == "cpu" else { return false }
        guard let start: WallTime = CoreV1.Pod(pod).status.startTime,
            let changed: WallTime = pod.status.condition("Ready")?.time("lastTransitionTime")
        else { return true }
        if now >= start.adding(seconds: Self.startupSeconds) {
            return !pod.podIsReady && changed < start.adding(seconds: Self.firstReadinessSeconds)
        }
        let window: Int64 = Self.seconds(sample["window"]?.stringValue ?? "")
        let taken: WallTime = sample.time("timestamp") ?? now
        return !pod.podIsReady || taken < changed.adding(seconds: window)
    }

    /// Reads a duration such as `1m0.5s`, rounding down.
    private static func seconds(_ text: String) -> Int64 {
        Duration(parsing: text)?.wholeSeconds ?? 0
    }

    private static func amount(_ json: JSON?) -> Double? {
        Quantity(json).map { Double(max(0, $0.milliValue)) }
    }
}
