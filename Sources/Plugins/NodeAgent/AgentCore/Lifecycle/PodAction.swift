public import PodRules

/// What is to be done for a pod. Each but `event` and `remove` is answered by an input.
public enum PodAction: Sendable, Hashable {
    case prepareVolumes
    case runSandbox
    case startContainer(name: String, attempt: Int)
    /// Ends with the container, or after the given time.
    case runHook(container: String, id: String, hook: Hook, seconds: Int64)
    /// Sends the stop signal, and kills the container after the grace period.
    case stopContainer(id: String, graceSeconds: Int64)
    /// The sandbox is to go with everything in it.
    case stopSandbox
    case probe(container: String, id: String, kind: Probe.Kind, probe: Probe)
    /// Applies the size to the pod and its running containers.
    case resize(PodSize)
    case event(PodEvent)
    /// Nothing of the pod runs any more: write its last status, remove the object if it is still
    /// there, and forget the pod.
    case remove
}

/// A container's lifecycle hooks, named as in its spec.
public enum Hook: String, Sendable, Hashable {
    case postStart, preStop
}

/// An event about a pod or one of its containers.
public struct PodEvent: Sendable, Hashable {
    public var isWarning: Bool
    public var reason: String
    public var message: String
    /// The container it is about; empty for the pod.
    public var container: String

    public init(
        _ reason: String, _ message: String, container: String = "", isWarning: Bool = false
    ) {
        self.reason = reason
        self.message = message
        self.container = container
        self.isWarning = isWarning
    }
}
