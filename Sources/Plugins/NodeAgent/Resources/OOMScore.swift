import Basics
import Documents
import PodRules
public import Views

/// A container's `oom_score_adj`: the more memory it has requested, the later the kernel kills it.
public func oomScore(of container: CoreV1.Container, in pod: CoreV1.Pod, memoryBytes: Int64)
    -> Int64
{
    let spec: CoreV1.PodSpec = pod.spec
    if spec.priorityClassName == "system-node-critical" || pod.status.qosClass == "Guaranteed" {
        return -997
    }
    if pod.status.qosClass == "BestEffort" { return 1_000 }
    func request(_ container: CoreV1.Container) -> Int64 {
        amounts(container.resources.requests)["memory"] ?? amounts(container.resources.limits)[
            "memory"] ?? 0
    }
    var bytes: Int64 = request(container)
    // A sidecar outlives the containers that depend on it.
    if container.restartPolicy == "Always",
        spec.initContainers.contains(where: { $0.name == container.name })
    {
        bytes = max(bytes, spec.containers.map(request).min() ?? 0)
    }
    // The containers share what the pod requests beyond their own requests.
    if let whole = amounts(spec.resources.requests)["memory"] {
        let own: Int64 = amounts(PodResources(spec).ofContainers(.requests))["memory"] ?? 0
        let count = Int64(max(1, spec.containers.count + spec.initContainers.count))
        bytes = bytes.saturatingAdd(max(0, whole - own) / count)
    }
    return 1_000 - min(max(bytes.saturatingMultiply(1_000) / max(1, memoryBytes), 1), 997)
}
