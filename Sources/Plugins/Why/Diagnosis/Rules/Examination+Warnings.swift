import Basics
import Kinds
import Objects
import Views

extension Examination {
    /// These report something that works all the same.
    private static let advisoryReasons: Set<String> = [
        "AffinityIgnored", "DNSConfigForming", "FailedToRetrieveImagePullSecret",
        "LifecycleHTTPFallback", "ProbeWarning", "Rebooted", "ShutdownNotDelayed",
        "TooManyMissedTimes", "UnmanagedPods", "UnsupportedField",
    ]
    /// Rules read the state behind these, which unlike an Event shows when the fault has ended.
    private static let stateReasons: Set<String> = [
        "BackOff", "EvictionThresholdMet", "FailedBinding", "FailedComputeMetricsReplicas",
        "FailedCreate", "FailedDaemonPod", "FailedGetResourceMetric", "FailedGetScale",
        "FailedMount",
        "NetworkPolicyRefused", "NodeNotReady", "ProvisioningFailed", "SyncLoadBalancerFailed",
    ]
    /// After so many Events, their source writes only one in five minutes.
    private static let eventBurst: Int64 = 25

    /// Warnings that keep recurring about an object that has no other finding.
    func checkWarnings() {
        guard !events.isEmpty else { return }
        for workload in workloads.all where view.isStaying(workload.object) && !workload.isIdle {
            for object in workload.controllers + workload.pods.filter(\.isReady).map(\.object) {
                checkWarnings(about: object, of: workload.id)
            }
        }
        let named = Set(events.values.joined().map(\.involvedObject.kind))
        for kind in DiagnosisView.kinds + view.otherKinds
        where named.contains(kind.kind) && kind != .pod && !Workload.kinds.contains(kind) {
            for object in living(kind) { checkWarnings(about: object, of: ObjectID(object)) }
        }
    }

    private func checkWarnings(about object: Object, of id: ObjectID) {
        // The Events of a node have its name in place of its UID.
        guard let all = events[object.kind == .node ? object.name : object.uid],
            firstFinding(about: id) == nil
        else { return }
        let hasRules = DiagnosisView.kinds.contains(id.kind) && object.kind != .cronJob
        let warnings = all.filter {
            $0.type == "Warning" && $0.involvedObject.namespace == object.namespace
                && !Self.advisoryReasons.contains($0.reason)
                && !(hasRules && Self.stateReasons.contains($0.reason))
                && $0.source.component != "martlet-ingress"
        }
        let recovery =
            (object.condition("Ready", is: "True")
            ?? object.condition("ScalingActive", is: "True"))?.lastTransitionTime
        for (reason, series) in Dictionary(grouping: warnings, by: \.reason).sorted(by: {
            $0.key < $1.key
        }) {
            guard let latest = series.max(by: { $0.time < $1.time }),
                let first = series.map({ $0.firstTimestamp ?? $0.eventTime ?? $0.time }).min()
            else { continue }
            let count: Int64 = series.reduce(0) {
                $0 + min(max($1.count, $1.series.count, 1), 1 << 31)
            }
            let span = latest.time.seconds - first.seconds
            guard count >= 3, span >= 45, recovery?.seconds ?? .min < latest.time.seconds else {
                continue
            }
            // A probe may fail now and then. That matters if the pod keeps losing its readiness.
            if object.kind == .pod, reason == "Unhealthy",
                count < 10 || hasPassed(60, since: recovery)
            {
                continue
            }
            let isHeldBack = count >= Self.eventBurst && series.count < Self.eventBurst
            let silence = min(max(3 * span / (count - 1), isHeldBack ? 330 : 60), 1_200)
            guard !hasPassed(silence, since: latest.time) else { continue }
            let finding = Finding(
                "RecurringWarning", id, "keeps getting the Warning \(reason)", detail: reason,
                evidence: [latest.message, "\(count) times, last at \(latest.time.rfc3339)"],
                next: "see \(ObjectID(object).kubectl("describe"))",
                sources: [ObjectID(object), ObjectID(.event, object.namespace)])
            report(finding.observed(since: first))
        }
    }
}
