import Diagnosis
import Documents
import Kinds
import Objects
import Rewinding
import Views

/// A finding that shows only once pods are tried, with the edits that can lead to it.
///
/// Any difference in the pod template can, except in a field that is known to take effect only
/// at a later step of a pod's life than the one that fails.
struct PodFailure {
    /// These matter only while a pod stops or is debugged.
    private static let inert: Set<Substring> = [
        "ephemeralContainers",
        "terminationGracePeriodSeconds", "terminationMessagePath", "terminationMessagePolicy",
    ]
    /// These matter only once a container is started.
    private static let running: Set<Substring> = [
        "command", "args", "env", "envFrom", "workingDir", "lifecycle", "livenessProbe",
        "readinessProbe", "startupProbe", "hostAliases", "enableServiceLinks", "stdin", "tty",
    ]
    private static let pulling: Set<Substring> = ["image", "imagePullPolicy", "imagePullSecrets"]

    let finding: Finding
    /// The fields of a pod or a container that cannot lead to it.
    private var innocent: Set<Substring> = []
    /// The fields that set the very limit or probe at which the pods fail.
    private var telling: Set<Substring> = []
    /// The fields beside the template that can lead to it.
    private var outer: Set<Substring> = []
    /// Whether the program had started, so that what it calls may be the reason.
    private(set) var isOfProgram: Bool = false
    /// A change is cleared once its pods have been ready for this long.
    private(set) var trialSeconds: Int64 = 0

    /// Nil for other findings.
    init?(_ finding: Finding) {
        self.finding = finding
        let later: Set<Substring> = Self.running.union(Self.pulling)
        switch finding.reason {
        case "Crashed", "Killed", "Exited", "CommandFailed":
            (innocent, trialSeconds, isOfProgram) = (["readinessProbe"], 30, true)
        case "StartFailed", "HookFailed": innocent = ["readinessProbe", "livenessProbe"]
        case "SlowStart", "NotReady": isOfProgram = true
        case "OutOfMemory", "Evicted", "PodFailed":
            (innocent, telling, trialSeconds) = (["readinessProbe"], ["resources"], 300)
        case "JobFailed":
            (outer, trialSeconds, isOfProgram) = (["activeDeadlineSeconds"], 300, true)
        case "LivenessProbeFailed":
            (innocent, telling) = (["readinessProbe"], ["livenessProbe", "startupProbe"])
            (trialSeconds, isOfProgram) = (300, true)
        case "StartupProbeFailed":
            (innocent, isOfProgram) = (["readinessProbe", "livenessProbe"], true)
        case "ReadinessProbeFailed": (innocent, isOfProgram) = (["livenessProbe"], true)
        case "ImageUnavailable":
            innocent = Self.running.union([
                "resources", "ports", "volumes", "volumeMounts", "securityContext", "labels",
            ])
        case "PodsRefused":
            // A webhook or an admission policy may look at any field.
            let isBuiltIn: Bool = finding.related.contains { $0.kind == .resourceQuota }
            innocent = isBuiltIn ? later.union(["labels"]) : []
            outer = ["replicas", "parallelism"]
        case "MountFailed": innocent = later.union(["resources", "ports", "labels"])
        case "Unschedulable", "NotScheduled":
            innocent = later.union([
                "securityContext", "volumeMounts", "serviceAccount", "serviceAccountName",
                "automountServiceAccountToken", "dnsPolicy", "dnsConfig",
            ])
            outer = finding.reason == "Unschedulable" ? ["replicas", "parallelism"] : []
        case "SandboxRefused": innocent = later.union(["labels"])
        default: return nil
        }
    }

    /// Whether it is the workload, or one of the finding's related objects.
    func refers(to id: ObjectID) -> Bool {
        id == finding.object
            || finding.related.contains { $0 == id || $0.name.isEmpty && $0.kind == id.kind }
    }

    /// Whether this change of the workload, or of an object related to it, could lead to it.
    func mayFollow(from before: Object?, to after: Object?) -> Bool {
        guard let object = after ?? before else { return false }
        guard let before, let after else {
            // One more node or one limit less stops no pod.
            return after == nil ? object.kind != .resourceQuota : object.kind != .node
        }
        guard ObjectID(object) != finding.object else {
            return !edits(from: before, to: after).isEmpty
        }
        return FieldChange.edits(from: before, to: after).contains { edit in
            switch object.kind {
            case .namespace: edit.path.hasPrefix("metadata.labels.pod-security.")
            case .node where edit.path.hasPrefix("spec."): edit.after != nil
            case .node: edit.path.hasPrefix("metadata.labels.") && edit.before != nil
            default: !edit.path.hasPrefix("metadata")
            }
        }
    }

    /// The differences between two versions of the workload that could lead to it.
    func edits(from before: Object, to after: Object) -> [FieldChange] {
        FieldChange.edits(from: before, to: after).filter { bears($0, in: after) }
    }

    /// Whether the edit changes the limit or the probe at which the pods fail.
    func isTelling(_ edit: FieldChange) -> Bool {
        pathInPod(edit).map { telling.contains(Self.field(at: $0)) } == true
    }

    private func bears(_ edit: FieldChange, in workload: Object) -> Bool {
        // This is how a simulated pod is made to fail.
        if edit.path.hasSuffix(".martlet.io/fault") { return true }
        guard let path = pathInPod(edit) else {
            let name: Substring = edit.path.split(separator: ".").last ?? ""
            let isDecrease: Bool = edit.after?.intValue ?? 0 < edit.before?.intValue ?? 0
            return edit.path.hasPrefix("spec.") && outer.contains(name)
                && !(name == "replicas" && isDecrease)
        }
        let field: Substring = Self.field(at: path)
        if path.hasPrefix("metadata.") {
            guard workload.kind != .pod, !innocent.contains("labels") else { return false }
            guard field == "annotations" else { return field == "labels" }
            return !Self.onlyRestarts(path.dropFirst("metadata.annotations.".count), workload)
        }
        return !innocent.contains(field) && !Self.inert.contains(field)
    }

    /// Whether an annotation serves only to replace the pods. Those that other programs act on
    /// have a domain.
    private static func onlyRestarts(_ key: Substring, _ workload: Object) -> Bool {
        if key.lowercased().contains("restart") { return true }
        let hasDomain: Bool = key.contains("/") && key.prefix { $0 != "/" }.contains(".")
        return !hasDomain
            && !workload.podTemplate.spec.json.description.contains("metadata.annotations")
    }

    /// Nil for an edit outside the template.
    private func pathInPod(_ edit: FieldChange) -> Substring? {
        let prefix: String =
            switch finding.object.kind {
            case .pod: ""
            case .cronJob: "spec.jobTemplate.spec.template."
            default: "spec.template."
            }
        return edit.path.hasPrefix(prefix) ? edit.path.dropFirst(prefix.count) : nil
    }

    /// Such as `env` for `spec.containers[0].env[1].value`, and `labels` for `metadata.labels.a`.
    private static func field(at path: Substring) -> Substring {
        let names: [Substring] = path.split(separator: ".").map { $0.prefix { $0 != "[" } }
        guard names.count > 1 else { return path }
        let isInContainer: Bool = names[1] == "containers" || names[1] == "initContainers"
        return isInContainer && names.count > 2 ? names[2] : names[1]
    }
}
