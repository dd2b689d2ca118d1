public import AgentCore
public import Basics
public import Documents
import Host
public import Resources

/// What runs containers, shaped after CRI v1.
///
/// Ids are the runtime's own. Calls may take long; they suspend and do not block the caller's
/// thread. Everything survives the agent: a runtime made anew lists what the old one ran.
public protocol ContainerRuntime: StreamingRuntime {
    /// As shown in `nodeInfo.containerRuntimeVersion`, for example `martlet://0.1`.
    var version: String { get }
    var host: RuntimeHost { get }
    /// Nil for a runtime that uses no images.
    var images: ImageStore? { get }
    /// Why the node cannot run pods, or nil.
    var problem: String? { get }
    var features: RuntimeFeatures { get }
    /// What every pod is told when its sandbox starts.
    var podWarning: PodEvent? { get }
    /// A directory on the file system that holds images and writable layers.
    var imageDirectory: String { get }

    /// For a while, gives no other pod one of these addresses, unless no others are free.
    func holdBack(addresses: [String]) async
    /// Makes the pod's surroundings, its network among them; running it again answers the same.
    func runPodSandbox(
        _ configuration: SandboxConfiguration
    ) async throws(RuntimeError) -> PodSandbox
    /// Kills what still runs in the sandbox and takes its network away; its logs stay.
    func stopPodSandbox(_ id: String) async
    /// Removes what is left, logs included. The sandbox must be stopped.
    func removePodSandbox(_ id: String) async
    func listPodSandboxes() async -> [PodSandbox]

    /// Answers the container's id.
    func createContainer(
        sandbox: String, _ configuration: ContainerConfiguration
    ) async throws(RuntimeError) -> String
    func startContainer(_ id: String) async throws(RuntimeError) -> RuntimeContainer
    /// SIGTERM, and SIGKILL after the grace; answers when the container has ended.
    func stopContainer(_ id: String, graceMilliseconds: UInt64) async
    func removeContainer(_ id: String) async
    /// Those of one sandbox, by name and then attempt.
    func listContainers(sandbox: String) async -> [RuntimeContainer]
    func containerStatus(_ id: String) async -> RuntimeContainer?
    func execSync(
        _ id: String, command: [String], timeoutMilliseconds: UInt64
    ) async throws(RuntimeError) -> ExecResult
    /// Where the container's log stands, in the CRI format.
    func logPath(sandbox: String, container: String, attempt: Int) -> String
    /// The directory in which the agent may keep the sandbox's volumes.
    func volumeDirectory(sandbox: String) -> String

    /// Gives a pod and its running containers the resources in `resized`.
    func resize(_ pod: JSON, to resized: JSON) async throws
    /// Nil if the container has ended.
    func process(of container: RuntimeContainer) async -> ContainerProcess?
    /// What the containers of at least these sandboxes have written outside volumes, by their ids.
    func writableLayers(sandboxes: [String]) async -> [String: DiskUsage]
    /// On a full disk a runtime can neither record that a container has ended, nor remove it. This
    /// deletes what such containers have written outside volumes, and returns their ids.
    func emptyEndedLayers() async -> Set<String>

    /// Tells of every container that ends and every sandbox that is lost, from now on.
    func setEventHandler(_ handler: @escaping @Sendable (RuntimeEvent) -> Void)
    /// Does the runtime's periodic work, if it has any, until the task is cancelled.
    func monitor() async
    /// Returns when the container has ended or the task is cancelled.
    func waitForExit(_ id: String) async
    /// Stops all pods as a reboot would, and removes the node's network.
    func stopEverything(graceMilliseconds: UInt64) async
    /// Releases connections and threads. Containers keep running.
    func shutdown() async
}

extension ContainerRuntime {
    public var podWarning: PodEvent? { nil }

    /// Does nothing, which suits a runtime that gives a pod its earlier address again.
    public func holdBack(addresses: [String]) async {}
}

public enum RuntimeEvent: Sendable {
    case containerExited(RuntimeContainer)
    case sandboxLost(sandbox: String)
    /// Becomes an event of the Node.
    case warning(reason: String, message: String)
    /// Why a piece of the pods' network cannot be repaired, or nil once it is in order again.
    case networkRepair(piece: String, failure: String?)
}

public struct SandboxConfiguration: Sendable, Hashable {
    /// The pod's uid; the sandbox gets the same id.
    public var uid: String
    public var namespace: String
    public var name: String
    public var usesHostNetwork: Bool
    /// The Pod object.
    public var pod: JSON = .null
    public var hostname: String = ""
    public var resolver: ResolverConfiguration = ResolverConfiguration()
    /// From the pod's RuntimeClass; empty for the default.
    public var handler: String = ""
    /// The host id of root in the pod's user namespace. The runtime sets it.
    public var firstHostID: UInt32?

    public init(uid: String, namespace: String, name: String, usesHostNetwork: Bool) {
        self.uid = uid
        self.namespace = namespace
        self.name = name
        self.usesHostNetwork = usesHostNetwork
    }
}

public struct Mount: Sendable, Hashable {
    public var hostPath: String
    public var containerPath: String
    public var isReadOnly: Bool
    /// The `mountPropagation` of the volume mount.
    public var propagation: String?
    public var isRecursivelyReadOnly: Bool = false
    /// The id of an image that the runtime mounts instead of a host path, and the part of it.
    public var image: String?
    public var imageSubPath: String = ""

    package var components: [Substring] { containerPath.pathParts }

    public init(hostPath: String, containerPath: String, isReadOnly: Bool) {
        self.hostPath = hostPath
        self.containerPath = containerPath
        self.isReadOnly = isReadOnly
    }
}

/// A device file that a container gets.
public struct DeviceNode: Sendable, Hashable {
    public let hostPath: String
    public let containerPath: String
    /// Of the letters `r`, `w` and `m`.
    public let permissions: String

    /// Empty permissions stand for all.
    public init(hostPath: String, containerPath: String, permissions: String) {
        self.hostPath = hostPath
        self.containerPath = containerPath
        self.permissions = permissions.isEmpty ? "rwm" : permissions
    }
}

public struct ContainerConfiguration: Sendable, Hashable {
    public var name: String
    public var attempt: Int
    public var image: String
    public var command: [String]
    public var arguments: [String]
    public var environment: [(name: String, value: String)] {
        get { zip(environmentNames, environmentValues).map { ($0, $1) } }
        set {
            environmentNames = newValue.map(\.name)
            environmentValues = newValue.map(\.value)
        }
    }
    private var environmentNames: [String] = []
    private var environmentValues: [String] = []
    public var workingDirectory = ""
    public var mounts: [Mount] = []
    public var devices: [DeviceNode] = []
    /// For a runtime that reads CDI files.
    public var cdiDevices: [String] = []
    public var deviceAnnotations: [String: String] = [:]
    public var user: UInt32?
    public var group: UInt32?
    public var supplementalGroups: [UInt32] = []
    public var addedCapabilities: [String] = []
    public var droppedCapabilities: [String] = []
    public var isRootReadOnly = false
    public var hostname = ""
    /// The container in the pod's spec.
    public var spec: JSON = .null
    public var sandbox: SandboxConfiguration?
    public var resolvedImage: RuntimeImage?

    public init(
        name: String, attempt: Int, image: String, command: [String], arguments: [String]
    ) {
        self.name = name
        self.attempt = attempt
        self.image = image
        self.command = command
        self.arguments = arguments
    }
}

/// Where the kernel accounts for a running container.
public struct ContainerProcess: Sendable {
    package let id: Int32
    /// Nil on the process runtime.
    package let cgroup: Cgroup?

    package init(id: Int32, cgroup: Cgroup?) {
        self.id = id
        self.cgroup = cgroup
    }
}

public struct ExecResult: Sendable, Hashable {
    public var code: Int32
    public var output: String
    public var hasTimedOut: Bool

    public init(code: Int32, output: String, hasTimedOut: Bool) {
        self.code = code
        self.output = output
        self.hasTimedOut = hasTimedOut
    }
}

extension ContainerRuntime {
    public func emptyEndedLayers() async -> Set<String> { [] }
}
