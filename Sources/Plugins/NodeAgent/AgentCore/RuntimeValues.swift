public struct RuntimeError: Error, Sendable, CustomStringConvertible {
    /// The reason of a start that was abandoned because the pod changed.
    public static let interrupted: String = "Interrupted"

    /// A waiting reason of Kubernetes, for example `CreateContainerError`.
    public var reason: String
    public var message: String
    /// The container that was created and then failed to start.
    package var container: RuntimeContainer?

    public init(_ reason: String, _ message: String) {
        self.reason = reason
        self.message = message
    }

    public var description: String { "\(reason): \(message)" }
}

public struct PodSandbox: Sendable, Hashable {
    public var id: String
    public var namespace: String
    public var name: String
    public var ip: String
    /// The second address in a dual-stack cluster, or empty.
    public var ipv6: String
    public var isReady: Bool

    public init(
        id: String, namespace: String, name: String, ip: String, ipv6: String = "", isReady: Bool
    ) {
        self.id = id
        self.namespace = namespace
        self.name = name
        self.ip = ip
        self.ipv6 = ipv6
        self.isReady = isReady
    }
}

public struct RuntimeContainer: Sendable, Hashable {
    public enum State: Sendable, Hashable {
        case created
        case running
        case exited(code: Int32, finishedAt: String)
        /// The sandbox died with it before its end was recorded.
        case lost
    }

    public var id: String
    public var sandbox: String
    public var name: String
    public var attempt: Int
    public var image: String
    public var state: State
    /// RFC 3339, empty before the start.
    public var startedAt: String
    /// What the container left in its termination message file.
    public var terminationMessage = ""
    public var imageID: String = ""
    /// Why it ended, if the runtime knows, for example `OOMKilled`.
    public var reason: String = ""

    public var hasEnded: Bool { state != .created && state != .running }

    public init(
        id: String, sandbox: String, name: String, attempt: Int, image: String, state: State,
        startedAt: String
    ) {
        self.id = id
        self.sandbox = sandbox
        self.name = name
        self.attempt = attempt
        self.image = image
        self.state = state
        self.startedAt = startedAt
    }
}

/// How much of a pod's specification a runtime can enforce.
public enum RuntimeIsolation: Sendable {
    /// Plain processes, without root.
    case unprivileged
    /// Processes in their own namespaces, on the host's files.
    case namespaces
    /// Containers from images.
    case containers
}
