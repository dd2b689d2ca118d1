public import Documents
public import Objects
public import Views

/// The `resources` of a pod and its containers: what an in-place resize changes.
public struct PodSize: Sendable, Hashable {
    public private(set) var pod: JSON
    public private(set) var containers: [String: JSON] = [:]

    public init(_ spec: CoreV1.PodSpec) {
        pod = spec.resources.json
        for container in spec.allContainers {
            containers[container.name] = container.resources.ifPresent?.json ?? [:]
        }
    }

    /// The size that an agent last reported as being in effect.
    public func reported(in status: CoreV1.PodStatus) -> PodSize {
        var size: PodSize = self
        if !pod.isNull, status.resources.exists { size.pod = status.resources.json }
        for container in status.initContainerStatuses + status.containerStatuses
        where container.resources.exists && containers[container.name] != nil {
            size.containers[container.name] = container.resources.json
        }
        return size
    }

    public func applied(to object: Object) -> Object {
        var spec: JSON = object.spec
        spec["resources"] = pod.isNull ? nil : pod
        for list in ["initContainers", "containers"] {
            spec.updateEach(list) { container in
                let name: String = CoreV1.Container(container).name
                container["resources"] = containers[name]
            }
        }
        var result: Object = object
        result.spec = spec
        return result
    }

    /// Whether the container's `resizePolicy` asks for a restart on the way to `other`.
    public func restarts(_ container: CoreV1.Container, toBecome other: PodSize) -> Bool {
        container.resizePolicy.contains {
            $0.restartPolicy == "RestartContainer"
                && bounds(container, $0.resourceName) != other.bounds(container, $0.resourceName)
        }
    }

    private func bounds(_ container: CoreV1.Container, _ resource: String) -> [Quantity?] {
        let own = CoreV1.ResourceRequirements(containers[container.name] ?? .null)
        let limit: JSON? = own.limits[resource] ?? CoreV1.ResourceRequirements(pod).limits[resource]
        return [Quantity(own.requests[resource]), Quantity(limit)]
    }
}
