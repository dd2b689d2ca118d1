import Documents
import Objects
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
}
