import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Starts and stops the pods of a Job.
struct JobWorkers {
    private let ledger: JobLedger
    /// These two include the effect of the plan.
    private(set) var active: [Object]
    private(set) var terminating: [Object]

    private var spec: BatchV1.JobSpec { ledger.spec }

    init(_ ledger: JobLedger, pods: [Object]) {
        self.ledger = ledger
        active = pods.filter(\.podIsActive)
        terminating = pods.filter(\.podIsTerminating)
    }

    mutating func stop(_ victims: [Object], countsAsFailure: Bool, _ work: inout WorkloadPlan) {
        var stopped: Set<String> = []
        for pod in victims {
            guard work.delete(countsAsFailure ? pod : pod.untracked) else { break }
            stopped.insert(pod.uid)
            terminating.append(pod)
        }
        active.removeAll { stopped.contains($0.uid) }
    }

    /// No pod starts before `backoffEnd`, unless each index has a back-off of its own.
    mutating func scale(backoffEnd: WallTime, _ work: inout WorkloadPlan) {
        var wanted: Int64 = spec.suspend == true ? 0 : spec.parallelism ?? 1
        if let completions: Int64 = spec.completions {
            wanted = min(wanted, completions.saturatingSubtract(ledger.succeeded))
        } else if ledger.succeeded > 0 {
            // The work queue is empty, and the remaining pods exit by themselves.
            wanted = min(wanted, Int64(active.count))
        }
        let target = Int(clamping: max(0, wanted))
        stop(surplus(target: target, now: work.now), countsAsFailure: false, &work)
        let occupying: [Object] = spec.waitsForTermination ? active + terminating : active
        guard occupying.count < target,
            spec.backoffLimitPerIndex != nil || work.isDue(backoffEnd)
        else { return }
        let count: Int = work.allowedPods(
            existing: active.count + terminating.count, wanted: target - occupying.count)
        var prototype = Object(
            kind: .pod, json: PodTemplate.pod(spec.template.json, controller: work.owner))
        if !prototype.podIsTracked { prototype.finalizers.append(JobKeys.finalizer) }
        let indexes: [Int64?] =
            spec.isIndexed
            ? nextIndexes(count, occupying: occupying, &work) : Array(repeating: nil, count: count)
        let name: String = work.owner.name
        for index in indexes {
            let json: JSON = index.map { indexed(prototype, $0, job: name) } ?? prototype.json
            guard let pod: Object = work.create(.pod, json) else { return }
            active.append(pod)
        }
    }

    /// Pods beyond the target, and pods without an open index of their own.
    private func surplus(target: Int, now: WallTime) -> [Object] {
        guard spec.isIndexed || active.count > target else { return [] }
        var taken: CompletionIndexes = ledger.completedIndexes.union(ledger.failedIndexes)
        var kept: Int = 0
        return DeletionOrder(now: now).sorted(active).reversed().filter { pod in
            if spec.isIndexed {
                guard let index = spec.index(of: pod), !taken.contains(index) else { return true }
                taken.insert(index)
            }
            kept += 1
            return kept > target
        }
    }

    private func nextIndexes(
        _ count: Int, occupying: [Object], _ work: inout WorkloadPlan
    ) -> [Int64?] {
        var taken: CompletionIndexes = ledger.completedIndexes.union(ledger.failedIndexes)
        for index in occupying.compactMap(spec.index) { taken.insert(index) }
        var result: [Int64?] = []
        var index: Int64 = -1
        for _ in 0..<count {
            index = taken.firstAbsent(from: index + 1)
            guard index < spec.completions ?? 0 else { break }
            // An index keeps its place while it backs off, which bounds the failed pods held.
            if let failure: PodFailure = ledger.retries[index] {
                let delay: Int64 = JobBackoff.seconds(failures: failure.counted + failure.ignored)
                if !work.hasPassed(seconds: delay, since: failure.pod.podFinishTime) { continue }
            }
            result.append(index)
        }
        return result
    }

    private func indexed(_ prototype: Object, _ index: Int64, job: String) -> JSON {
        var pod = CoreV1.Pod(prototype)
        let suffix: String = "-\(index)-"
        // A generated name keeps 58 characters of its prefix.
        pod.metadata.generateName = String(job.prefix(58 - suffix.count)) + suffix
        pod.metadata.labels[JobKeys.index] = String(index)
        pod.metadata.annotations[JobKeys.index] = String(index)
        if spec.backoffLimitPerIndex != nil {
            let failure: PodFailure? = ledger.retries[index]
            pod.metadata.annotations[JobKeys.failures] = String(failure?.counted ?? 0)
            if let failure, failure.ignored > 0 {
                pod.metadata.annotations[JobKeys.ignoredFailures] = String(failure.ignored)
            }
        }
        pod.spec.hostname = "\(job)-\(index)"
        pod.spec.containers = pod.spec.containers.map(Self.addingIndexVariable)
        pod.spec.initContainers = pod.spec.initContainers.map(Self.addingIndexVariable)
        return pod.json
    }

    private static func addingIndexVariable(_ container: CoreV1.Container) -> CoreV1.Container {
        var variable = CoreV1.EnvVar()
        variable.name = "JOB_COMPLETION_INDEX"
        variable.valueFrom.fieldRef.fieldPath = "metadata.labels['\(JobKeys.index)']"
        var result: CoreV1.Container = container
        if !container.env.contains(where: { $0.name == variable.name }) {
            result.env.append(variable)
        }
        return result
    }
}
