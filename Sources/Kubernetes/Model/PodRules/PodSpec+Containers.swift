import Documents
import Objects
package import Views

extension CoreV1.PodSpec {
    /// Init, regular and ephemeral containers.
    package var containersOfAllTypes: [CoreV1.Container] {
        let ephemeral: [CoreV1.Container] = ephemeralContainers.map { CoreV1.Container($0.json) }
        return initContainers + containers + ephemeral
    }

    /// Changes every init and regular container.
    mutating func updateContainers(_ change: (inout CoreV1.Container) -> Void) {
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
    func peak(_ side: (CoreV1.ResourceRequirements) -> JSONObject) -> ResourceAmounts {
        var running: ResourceAmounts = [:]
        var peak: ResourceAmounts = [:]
        for container in initContainers {
            let during = running.merging(amounts(side(container.resources))) { $0 + $1 }
            if container.restartPolicy == "Always" { running = during }
            peak.merge(during) { max($0, $1) }
        }
        for container in containers {
            running.merge(amounts(side(container.resources))) { $0 + $1 }
        }
        peak.merge(running) { max($0, $1) }
        return peak.merging(amounts(side(resources))) { _, podLevel in podLevel }
    }
}

typealias ResourceAmounts = [String: Quantity]

func amounts(_ list: JSONObject) -> ResourceAmounts {
    var result: ResourceAmounts = [:]
    for member in list { result[member.key] = Quantity(member.value) }
    return result
}
