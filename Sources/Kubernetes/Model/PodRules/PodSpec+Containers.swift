package import Documents
package import Objects
public import Views

extension CoreV1.PodSpec {
    /// Without ephemeral containers, which have no resources or ports.
    public var allContainers: [CoreV1.Container] { initContainers + containers }

    /// Init, regular and ephemeral containers.
    package var containersOfAllTypes: [CoreV1.Container] {
        let ephemeral: [CoreV1.Container] = ephemeralContainers.map { CoreV1.Container($0.json) }
        return initContainers + containers + ephemeral
    }

    /// Changes every init and regular container.
    package mutating func updateContainers(_ change: (inout CoreV1.Container) -> Void) {
        for list in ["containers", "initContainers"] {
            json.updateEach(list) { element in
                var container = CoreV1.Container.absent
                swap(&container.json, &element)
                change(&container)
                swap(&container.json, &element)
            }
        }
    }

    /// The most that the pod requests, or is limited to, at any time, without its overhead.
    package func peakQuantities(_ side: (CoreV1.ResourceRequirements) -> JSONObject) -> ResourceList
    {
        var running: ResourceList = [:]
        var peak: ResourceList = [:]
        for container in initContainers {
            let during = running.merging(quantities(side(container.resources))) { $0 + $1 }
            if container.restartPolicy == "Always" { running = during }
            peak.merge(during) { max($0, $1) }
        }
        for container in containers {
            running.merge(quantities(side(container.resources))) { $0 + $1 }
        }
        peak.merge(running) { max($0, $1) }
        return peak.merging(quantities(side(resources))) { _, podLevel in podLevel }
    }
}

package typealias ResourceList = [String: Quantity]

package func quantities(_ list: JSONObject) -> ResourceList {
    var result: ResourceList = [:]
    for member in list { result[member.key] = Quantity(member.value) }
    return result
}
