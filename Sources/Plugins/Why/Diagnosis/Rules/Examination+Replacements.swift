import Basics
import Kinds
import Objects
import Views

/// Failures after which a controller replaces the pod. They count like the restarts of a
/// container: two in a row are a fault until a pod has clearly outlived them.
extension Examination {
    /// These end a pod together with its node.
    private static let nodeEndings: Set<String> = ["Terminated", "SandboxLost", "NodeLost"]
    /// A pod that has run for this long is not part of a loop.
    private static let loopSecondsMax: Int64 = 600

    /// The UIDs of the workload's controllers whose pods keep failing and being replaced.
    func loopingControllers(of workload: Workload) -> Set<String> {
        let failed: [Pod] = workload.pods.filter {
            !$0.status.reason.isEmpty && !Self.nodeEndings.contains($0.status.reason)
        }
        guard failed.count > 1, !workload.isBatch else { return [] }
        let looping = workload.controllers.filter { owner in
            let lives: [ClosedRange<WallTime>] = failed.filter { $0.owner?.uid == owner.uid }
                .compactMap(\.life).filter {
                    !hasPassed(2 * Self.loopSecondsMax, since: $0.upperBound)
                }
            guard AppsV1.ReplicaSet(owner).spec.replicas != 0,
                let last = lives.max(by: { $0.lowerBound < $1.lowerBound }),
                lives.count(where: { $0.upperBound <= last.lowerBound })
                    > (last.seconds == 0 ? 1 : 0)
            else { return false }
            // The controller waits longer and longer before it makes the next pod.
            let next = workload.pods.filter { $0.isActive && $0.owner?.uid == owner.uid }
                .compactMap(\.object.creationTimestamp).max()
            return isLooping(
                every: last.seconds, since: max(last.upperBound, next ?? last.upperBound))
        }
        return Set(looping.map(\.uid))
    }

    /// StatefulSets and DaemonSets delete their failed pods, so only Events tell of those.
    func checkExpulsions(of workload: Workload) {
        let id = workload.id
        guard id.kind == .statefulSet || id.kind == .daemonSet,
            let all = lookups.expulsions[[id.namespace, id.name]]
        else { return }
        let series = Dictionary(
            grouping: all.filter { $0.time >= workload.object.creationTimestamp ?? $0.time }
        ) { id.kind == .statefulSet ? $0.involvedObject.name : $0.source.host }
        for (_, events) in series.sorted(by: { $0.key < $1.key }) {
            guard let last = events.max(by: { $0.time < $1.time }),
                let previous = events.filter({ $0.involvedObject.uid != last.involvedObject.uid })
                    .map(\.time).max(),
                isLooping(every: last.time.seconds - previous.seconds, since: last.time)
            else { continue }
            let trouble = PodTrouble(endedBy: last.reason, last.message)
            var finding = Finding(
                trouble.reason, id, trouble.predicate,
                evidence: trouble.evidence + ["\(events.count) of its pods in a row have ended so"],
                next: trouble.next ?? "see \(ObjectID(.event, id.namespace).kubectl("get"))",
                sources: [ObjectID(.event, id.namespace)])
            finding.since = previous
            finding.runSeconds = last.time.seconds - previous.seconds
            report(finding, under: firstFinding(about: ObjectID(.node, "", last.source.host)))
        }
    }

    /// A node measures a pod's storage only now and then, so the next pod gets a further minute.
    private func isLooping(every seconds: Int64, since start: WallTime) -> Bool {
        seconds < Self.loopSecondsMax
            && !hasPassed(min(Self.loopSecondsMax, 2 * seconds + 60), since: start)
    }
}

extension PodTrouble {
    /// For a pod that its node has ended or rejected, with the reason and message of its status.
    init(endedBy reason: String, _ message: String) {
        let isEvicted: Bool = reason == "Evicted"
        self.init(
            reason: isEvicted ? "Evicted" : "PodFailed",
            predicate: isEvicted ? "was evicted from its node" : "has failed with \(reason)",
            evidence: [message],
            next: isEvicted && message.contains("limit")
                ? "raise that limit, or make the program write less" : nil)
    }
}

extension Pod {
    /// From its creation to its failure.
    var life: ClosedRange<WallTime>? {
        guard let birth = object.creationTimestamp else { return nil }
        let end: WallTime? =
            containerStatuses.compactMap(\.state.terminated.finishedAt).max()
            ?? object.condition("Ready", is: "False")?.lastTransitionTime
        return birth...max(birth, end ?? birth)
    }
}

extension ClosedRange<WallTime> {
    var seconds: Int64 { upperBound.seconds - lowerBound.seconds }
}
