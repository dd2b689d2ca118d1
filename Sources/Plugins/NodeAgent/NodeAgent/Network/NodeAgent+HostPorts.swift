import AgentCore
import Basics
import HostState
import Objects
import PodRuntime
import Resources
import Views

extension NodeAgent {
    /// Throws if the pod asks for a host port that Martlet serves.
    func checkHostPorts(of pod: Object) throws(RuntimeError) {
        guard runtime.host.isolation == .containers else { return }
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        for port in (spec.initContainers + spec.containers).flatMap(\.ports) {
            let name: String = "\(port.hostPort)/\(port.protocol.isEmpty ? "TCP" : port.protocol)"
            let address: IPAddress? = IPAddress(port.hostIP).flatMap { $0.value == 0 ? nil : $0 }
            // A process on the host's network binds an address of its own choice.
            let reach: IPAddress? = spec.hostNetwork ? IPAddress(runtime.host.address) : address
            if configuration.servedPorts.contains(where: { $0.name == name && $0.isOpen(at: reach) }
            ) {
                throw RuntimeError(
                    "CreatePodSandboxError", "the hostPort \(name) is served by Martlet")
            }
        }
    }

    /// The Node's annotations from which load balancers learn the host's ports and subnets.
    func portAnnotations() -> [String: String] {
        HostPort.annotations(
            served: configuration.servedPorts, listening: HostPort.listening(),
            at: IPAddress(runtime.host.address), nodePorts: configuration.settings.nodePorts
        ).merging(configuration.annotations()) { ports, _ in ports }
    }
}
