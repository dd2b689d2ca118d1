import ClusterView
import Diagnosis
import Documents
import GatewayKinds
import History
import Kinds
import Objects
import PodRules
import Rewinding
import Scheduler
import Views

/// Finds where the programs that a trial does not run could make a difference to its result.
struct Assumptions {
    let before: DiagnosisView
    let after: DiagnosisView
    /// All that the change writes or deletes.
    let written: [ObjectID]
    private let changes: [Object]
    /// The written or deleted custom resources that are not Martlet's own business.
    private let operated: [Object]
    /// The provisioners of other programs that have registered, or have made a volume.
    private let drivers: Set<String>

    init(_ question: PlanQuestion, before: DiagnosisView, after: DiagnosisView) {
        self.before = before
        self.after = after
        written = (question.changes + question.deletions).compactMap { ObjectName(key: $0.key) }
            .map { ObjectID($0.kind, $0.namespace, $0.name) }
        changes = PlanQuestion.decode(question.changes, [.job, .cronJob, .horizontalPodAutoscaler])
        operated = PlanQuestion.decode(
            question.changes + question.deletions,
            Kinds.all.filter { $0.custom != nil && $0.group != GatewayAPI.group })
        drivers = Set(
            PlanQuestion.decode(question.objects + question.changes, [.csiDriver]).map(\.name)
                + before.all(.persistentVolume).compactMap {
                    $0.annotation("pv.kubernetes.io/provisioned-by")
                }
        ).subtracting([VolumeRules.localProvisioner])
    }

    /// Those that matter to these effects. One about an object has the form of a warning.
    func sentences(for items: [JSON], hasExtenders: Bool) -> [JSON] {
        let pods = items.flatMap { $0["pods"]?.elements ?? [] }.filter { $0["already"] == nil }
        let starts = pods.contains { $0["to"] != nil && $0["effect"] != "unready" }
        let isTight = pods.contains { $0["effect"] == "pending" || $0["effect"] == "preempted" }
        let custom = Set(operated.map(\.kind.kind)).sorted().joined(separator: ", ")
        let general: [(matters: Bool, text: String)] = [
            (starts, "containers that start become ready and keep running"),
            (!custom.isEmpty, "no operator acts on the change of \(custom)"),
            (starts && hasPodWebhook, "admission webhooks let the new pods through unchanged"),
            (starts && hasExtenders, "scheduler extenders accept every node"),
            (
                starts && isTight && after.all(.node).count > 1,
                "the scheduler chooses the same nodes where it has a free choice"
            ),
        ]
        let touched = Set(
            items.map { [$0["namespace"], $0["kind"], $0["name"]].compactMap { $0?.stringValue } })
        let scalers = after.all(.horizontalPodAutoscaler).filter {
            let target = AutoscalingV2.HorizontalPodAutoscaler($0).spec.scaleTargetRef
            return written.contains(ObjectID($0))
                || touched.contains([$0.namespace, target.kind, target.name])
        }
        let idle = (scalers + changes.filter { $0.kind == .cronJob }).map {
            $0.warning("\(ObjectID($0).place) does not act")
        }
        return general.filter { $0.matters }.map { JSON.string($0.text) }
            + (starts ? newImages : []) + idle + idleOperators + newTargetPorts
    }

    private var hasPodWebhook: Bool {
        TrialReach.webhookKinds.flatMap { after.all($0) }
            .flatMap { AdmissionRegistrationV1.ValidatingWebhookConfiguration($0).webhooks }
            .flatMap(\.rules).contains { rule in
                rule.apiGroups.contains { $0.isEmpty || $0 == "*" }
                    && rule.resources.contains { ["pods", "*", "*/*"].contains($0) }
            }
    }

    private var newImages: [JSON] {
        func images(_ pod: Object) -> [String] { CoreV1.Pod(pod).spec.allContainers.map(\.image) }
        // A node lists only its largest images.
        var known = Set(
            before.all(.node).flatMap { CoreV1.Node($0).status.images.flatMap(\.names) }
                + before.all(.pod).filter(\.isReady).flatMap(images))
        return after.all(.pod).flatMap { pod -> [JSON] in
            let earlier =
                before[ObjectID(pod)].flatMap { $0.uid == pod.uid ? images($0) : nil } ?? []
            return images(pod).filter {
                !earlier.contains($0) && known.isDisjoint(with: imageSpellings($0))
                    && known.insert($0).inserted
            }.map { pod.warning("the image \($0), which no node lists, can be pulled") }
        }
    }

    /// Whether there is a sign that a program which does not run in a trial will put this right.
    func isLeftToOthers(_ finding: Finding) -> Bool {
        switch finding.reason {
        case "CertificateNotIssued", "NotReady", "CannotScale", "APIUnavailable",
            "RecurringWarning":
            return true
        case "StuckTerminating":
            return after[finding.object]?.finalizers.contains { $0.hasPrefix("kubernetes.io/") }
                != true
        case "ClaimPending", "Unschedulable", "MountFailed":
            return ([finding.object] + finding.related).contains {
                awaitsDriver($0, toMount: finding.reason == "MountFailed")
            }
        case "NotScheduled":
            let names = finding.sources.compactMap { after[$0] }.map {
                CoreV1.Pod($0).spec.schedulerName
            }
            return before.all(.pod).contains {
                $0.isReady && names.contains(CoreV1.Pod($0).spec.schedulerName)
            }
        case "NoPodsSelected":
            guard before[finding.object] == nil, let service = after[finding.object] else {
                return false
            }
            let values = CoreV1.Service(service).spec.selector.values
            return makers(in: service.namespace).contains { values.contains($0.name) }
        default:
            return finding.sources.contains {
                after.lacks($0) && before.lacks($0) && isPromised($0)
            }
        }
    }

    private func awaitsDriver(_ id: ObjectID, toMount: Bool) -> Bool {
        guard id.kind == .persistentVolumeClaim, let claim = after[id],
            toMount || CoreV1.PersistentVolumeClaim(claim).status.phase != "Bound",
            let name = VolumeRules.className(of: claim),
            let storageClass = after[ObjectID(.storageClass, "", name)]
        else { return false }
        return drivers.contains(StorageV1.StorageClass(storageClass).provisioner)
    }

    /// Many charts have resources for Prometheus that bear the application's name and make nothing.
    private func makers(in namespace: String) -> [Object] {
        operated.filter {
            $0.namespace == namespace && !$0.kind.kind.hasSuffix("Monitor")
                && !$0.kind.kind.hasSuffix("Rule")
        }
    }

    /// Whether a written custom resource, or the command of a written Job, names the object.
    private func isPromised(_ id: ObjectID) -> Bool {
        let words = changes.filter { $0.kind == .job && $0.namespace == id.namespace }
            .flatMap { BatchV1.Job($0).spec.template.spec.allContainers }
            .flatMap { $0.command + $0.args }.flatMap { $0.split(whereSeparator: " =\n".contains) }
        return words.contains { $0 == id.name }
            || makers(in: id.namespace).contains {
                "\(id.name)-".hasPrefix("\($0.name)-") || id.name.hasSuffix("-\($0.name)")
                    || $0.spec.description.contains("\"\(id.name)\"")
            }
    }
}
