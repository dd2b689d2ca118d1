package import AgentCore
import DriverClient
package import PodRuntime

/// What devices add to a container.
package struct DeviceEdits: Sendable {
    package var environment: [(name: String, value: String)] = []
    package var mounts: [Mount] = []
    package var nodes: [DeviceNode] = []
    package var annotations: [String: String] = [:]
    package var groups: [UInt32] = []
    /// Names of the form `VENDOR/CLASS=NAME`.
    package var cdiDevices: [String] = []

    package init() {}

    /// Adds a device plugin's answer.
    mutating func add(_ answer: DriverAllocation.Container) {
        environment += answer.environment.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        mounts += answer.mounts.map {
            Mount(hostPath: $0.hostPath, containerPath: $0.containerPath, isReadOnly: $0.readOnly)
        }
        nodes += answer.nodes.map {
            DeviceNode(
                hostPath: $0.hostPath, containerPath: $0.containerPath, permissions: $0.permissions)
        }
        cdiDevices += answer.cdiDevices.map(\.name)
        for (key, value) in answer.annotations.sorted(by: { $0.key < $1.key }) {
            if key.hasPrefix("cdi.k8s.io/") {
                cdiDevices += value.split(separator: ",").map(String.init)
            } else {
                annotations[key] = value
            }
        }
    }
}

extension DeviceEdits {
    /// An agent without root cannot give a container more groups, and starts it without them.
    package func warningWithoutRoot(for container: String) -> PodEvent? {
        guard !groups.isEmpty else { return nil }
        let names: String = groups.map { "\($0)" }.joined(separator: ", ")
        return PodEvent(
            "UnsupportedField", "the groups of a device (\(names)) need an agent with root",
            container: container, isWarning: true)
    }
}
