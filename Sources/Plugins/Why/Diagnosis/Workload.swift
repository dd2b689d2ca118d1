import Documents
import Kinds
package import Objects
import Views

/// A topmost built-in controller with all that it controls, or a pod without one.
final class Workload {
    /// Owners come before what they own.
    static let kinds: [ResourceKind] = [
        .deployment, .statefulSet, .daemonSet, .cronJob, .replicationController, .replicaSet, .job,
    ]

    let id: ObjectID
    let object: Object
    /// The object itself, and its ReplicaSets or Jobs.
    var controllers: [Object] = []
    var pods: [Pod] = []

    init(_ object: Object) {
        id = ObjectID(object)
        self.object = object
    }

    var template: CoreV1.PodTemplateSpec {
        switch id.kind {
        case .pod: CoreV1.PodTemplateSpec(object)
        case .cronJob: BatchV1.CronJob(object).spec.jobTemplate.spec.template
        // The other kinds have it in the same place.
        default: AppsV1.Deployment(object).spec.template
        }
    }

    var isBatch: Bool { id.kind == .job || id.kind == .cronJob }

    /// Whether it has fewer active pods than replicas. Ask only once `pods` is complete.
    lazy var lacksPods: Bool =
        pods.count(where: \.isActive) < AppsV1.Deployment(object).spec.replicas ?? 1

    /// Whether it wants no pod, now or on a schedule.
    var isIdle: Bool {
        switch id.kind {
        case .pod: return pods.allSatisfy { !$0.isActive }
        case .cronJob: return BatchV1.CronJob(object).spec.suspend == true
        case .job: return BatchV1.Job(object).spec.suspend == true || object.jobEnd != nil
        case .daemonSet:
            let status = AppsV1.DaemonSet(object).status
            return status.observedGeneration > 0 && status.desiredNumberScheduled == 0
        default: return AppsV1.Deployment(object).spec.replicas == 0
        }
    }
}

/// A pod, with what most rules ask about it.
final class Pod {
    let object: Object
    unowned let workload: Workload
    /// Its direct controller, if the view has it.
    let owner: Object?
    /// Neither finished nor being deleted.
    let isActive: Bool
    let isReady: Bool
    /// The finding that says why it does not work.
    var trouble: Examination.Handle?

    init(_ object: Object, of workload: Workload, owner: Object?) {
        self.object = object
        self.workload = workload
        self.owner = owner
        let phase = CoreV1.Pod(object).status.phase
        isActive = phase != "Succeeded" && phase != "Failed" && !object.isBeingDeleted
        isReady = isActive && object.condition("Ready", is: "True") != nil
    }

    var id: ObjectID { ObjectID(object) }
    var spec: CoreV1.PodSpec { CoreV1.Pod(object).spec }
    var status: CoreV1.PodStatus { CoreV1.Pod(object).status }
    var containerStatuses: [CoreV1.ContainerStatus] {
        status.initContainerStatuses + status.containerStatuses
    }

    /// The labels that it would have if it came from its workload's present template.
    var intendedLabels: [String: String] {
        var labels: [String: String] = object.labels
        guard let owner else { return labels }
        if owner.kind == .replicaSet {
            for key in AppsV1.ReplicaSet(owner).spec.template.metadata.labels.keys
            where key != "pod-template-hash" {
                labels[key] = nil
            }
        }
        return labels.merging(workload.template.metadata.labels) { _, new in new }
    }
}

extension Object {
    /// Whether this pod has a label that it did not get from its controller.
    package func hasRuntimeLabel(_ key: String, under controller: Object) -> Bool {
        label(key) != nil && !["-hash", "/pod-name", "-index"].contains { key.hasSuffix($0) }
            && AppsV1.ReplicaSet(controller).spec.template.metadata.labels[key] == nil
    }

    /// The condition with which a Job has ended.
    var jobEnd: MetaV1.Condition? {
        condition("Failed", is: "True") ?? condition("Complete", is: "True")
    }
}
