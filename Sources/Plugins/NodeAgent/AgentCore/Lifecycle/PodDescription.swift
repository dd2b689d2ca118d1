public import Documents
public import Objects
import PodRules
import Views

/// What the lifecycle needs to know of a pod, read once from its object.
public struct PodDescription: Sendable, Hashable {
    public enum RestartPolicy: String, Sendable, Hashable {
        case always = "Always"
        case onFailure = "OnFailure"
        case never = "Never"
    }

    public var uid: String
    public var namespace: String
    public var name: String
    public var generation: Int64
    public var restartPolicy: RestartPolicy
    public var containers: [ContainerDescription]
    public var initContainers: [ContainerDescription]
    var ephemeralContainers: [ContainerDescription]
    var size: PodSize
    public var usesHostNetwork: Bool
    public var isBeingDeleted: Bool
    var hasFinalPhase: Bool
    /// From the deletion; before one, from the spec.
    public var graceSeconds: Int64
    public var activeDeadlineSeconds: Int64?
    /// Condition types that must be True, besides the containers, for the pod to be ready.
    public var readinessGates: [String]
    /// Labels and annotations, which volumes may show.
    public var metadata: JSON
    /// Whether volumes are made of API data, which may change while the pod runs.
    public var hasAPIVolumes: Bool
    /// The volumes that a container mounts, or reads variables from.
    package var usedVolumes: Set<String> = []
    /// Those of them that only ephemeral containers use.
    var debugVolumes: Set<String> = []

    public init(_ pod: Object) {
        let spec = pod.spec
        uid = pod.uid
        namespace = pod.namespace
        name = pod.name
        generation = pod.generation
        restartPolicy =
            spec["restartPolicy"]?.stringValue.flatMap(RestartPolicy.init) ?? .always
        containers = (spec["containers"]?.elements ?? []).map { ContainerDescription($0) }
        initContainers = (spec["initContainers"]?.elements ?? []).map {
            var container = ContainerDescription($0)
            container.isInit = true
            return container
        }
        usesHostNetwork = spec["hostNetwork"]?.boolValue ?? false
        isBeingDeleted = pod.isBeingDeleted
        hasFinalPhase = PodLifecycle.isFinal(pod.status["phase"]?.stringValue ?? "")
        let grace: Int64 =
            pod.deletionGracePeriodSeconds ?? spec["terminationGracePeriodSeconds"]?.intValue ?? 30
        graceSeconds = grace.boundedSeconds
        activeDeadlineSeconds = spec["activeDeadlineSeconds"]?.intValue
        readinessGates = (spec["readinessGates"]?.elements ?? []).compactMap {
            $0["conditionType"]?.stringValue
        }
        metadata = [
            "labels": pod.json.path("metadata", "labels") ?? [:],
            "annotations": pod.json.path("metadata", "annotations") ?? [:],
        ]
        hasAPIVolumes = (spec["volumes"]?.elements ?? []).contains(where: VolumeFiles.isAPIData)
        size = PodSize(CoreV1.PodSpec(spec))
        ephemeralContainers = CoreV1.PodSpec(spec).ephemeralContainers.map {
            var container = ContainerDescription($0.json)
            container.isEphemeral = true
            return container
        }
        usedVolumes = Set(all.flatMap(\.volumes))
        debugVolumes = usedVolumes.subtracting((initContainers + containers).flatMap(\.volumes))
    }

    /// The container's own restart policy, or else the pod's.
    func restartPolicy(of container: ContainerDescription) -> RestartPolicy {
        RestartPolicy(rawValue: container.json["restartPolicy"]?.stringValue ?? "") ?? restartPolicy
    }

    /// Whether no exit of the container, or of another one, makes it start again.
    package func runsOnce(_ container: ContainerDescription) -> Bool {
        if container.isEphemeral { return true }
        return restartPolicy(of: container) == .never
            && CoreV1.Container(container.json).restartPolicyRules.isEmpty && !mayRestartAll
    }

    /// Whether the exit of one container can make the others start again.
    var mayRestartAll: Bool {
        all.flatMap { CoreV1.Container($0.json).restartPolicyRules }
            .contains { $0.action == "RestartAllContainers" }
    }

    public var all: [ContainerDescription] { initContainers + containers + ephemeralContainers }
}

public struct ContainerDescription: Sendable, Hashable {
    public var name: String
    public var image: String
    public var isInit = false
    public internal(set) var isEphemeral: Bool = false
    var isMain: Bool { !isInit && !isEphemeral }
    /// An init container that has to complete before the next one starts.
    var isRegularInit: Bool { isInit && !isSidecar }
    /// An init container with `restartPolicy: Always`: it runs beside the others.
    public var isSidecar: Bool
    public var startupProbe: Probe?
    public var livenessProbe: Probe?
    public var readinessProbe: Probe?
    /// The container of the spec as it stands.
    public var json: JSON

    public init(_ json: JSON) {
        self.json = json
        name = json["name"]?.stringValue ?? ""
        image = json["image"]?.stringValue ?? ""
        isSidecar = json["restartPolicy"]?.stringValue == "Always"
        startupProbe = json["startupProbe"].flatMap(Probe.init)
        livenessProbe = json["livenessProbe"].flatMap(Probe.init)
        readinessProbe = json["readinessProbe"].flatMap(Probe.init)
    }

    /// The volumes that it mounts, or reads variables from.
    var volumes: [String] {
        let spec = CoreV1.Container(json)
        return spec.volumeMounts.map(\.name) + spec.volumeDevices.map(\.name)
            + spec.env.compactMap { $0.valueFrom.fileKeyRef.ifPresent?.volumeName }
    }

    /// The hook's handler, if the container has one.
    public func handler(of hook: Hook) -> JSON? {
        json.path("lifecycle", hook.rawValue).flatMap { $0.isNull ? nil : $0 }
    }
}
