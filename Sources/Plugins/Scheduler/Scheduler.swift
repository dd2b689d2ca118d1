public import Basics
import Documents
import Kinds
public import ObjectCache
public import Objects
import PodRules
public import Reconciling
import Views

/// Assigns pods to nodes, many in one commit.
///
/// `cluster` mirrors the view. A pod that a plan binds counts during that round, and again only
/// when the view shows it, so a failed commit leaves nothing to undo.
public struct Scheduler: Reconciler {
    public static let name: String = "default-scheduler"
    public static let kinds: [ResourceKind] = [
        .namespace, .node, .pod, .persistentVolume, .persistentVolumeClaim, .storageClass,
        .podDisruptionBudget, .csiNode, .csiDriver, .csiStorageCapacity, .volumeAttachment,
        .deviceClass, .resourceSlice, .resourceClaim,
    ]
    /// All pending pods are reconciled under one key.
    static let key: ObjectReference = ObjectReference(.pod, namespace: "", name: "pending")
    /// For how many different needs the search is remembered.
    static let searchesMax: Int = 128

    public let component: String = Scheduler.name
    /// If false, everything is counted again for each pod. The decisions are the same.
    package var sharesResults: Bool = true
    let configuration: SchedulerConfiguration
    var cluster: ClusterState = ClusterState()
    var pending: PendingPods = PendingPods()
    var extenders: ExtenderCalls
    var searches: [PodNeeds: NodeSearch] = [:]
    /// The key of the search that was used last.
    var latestSearch: PodNeeds?
    var cursor: Int = 0
    let selectors: SelectorCache = SelectorCache()
    private var areClassesStale: Bool = false
    private var metrics: SchedulerMetrics?
    /// The pods that the last plan wrote: with their new message, or nil if it bound them.
    var written: [(pod: ObjectReference, message: String?)] = []
    /// Placed pods whose affinity terms are not applied, with the reason, until it is recorded.
    private var ignoredTerms: [ObjectReference: String] = [:]
    private var nominations: [ObjectReference: String] = [:]
    /// The needs of pending pods, by the hash of their footprint.
    private var knownNeeds: WeakBuckets<PodNeeds> = WeakBuckets()
    private var footprints: FootprintCache = FootprintCache()
    /// Counted in the first round, so that the nodes keep the order in which the view lists them.
    private var unseen: [UnseenPods] = []

    public init(_ configuration: SchedulerConfiguration = SchedulerConfiguration()) {
        self.configuration = configuration
        extenders = ExtenderCalls(configuration.extenders)
    }

    /// For a plan, whose view lacks most pods of other namespaces.
    package func counting(_ pods: [UnseenPods]) -> Scheduler {
        var copy: Scheduler = self
        copy.unseen = pods
        return copy
    }

    func measured(by metrics: SchedulerMetrics?) -> Scheduler {
        var copy: Scheduler = self
        copy.metrics = metrics
        metrics?.pending.set(0)
        return copy
    }

    public var indexes: [ResourceKind: [ObjectIndex]] {
        [
            .persistentVolume: [VolumeRules.volumeIndex],
            .volumeAttachment: [VolumeRules.attachmentsByNode],
            .csiStorageCapacity: [StorageCapacity.byClass],
            .resourceSlice: [DeviceIndexes.slicesByNode, DeviceIndexes.slicesByPool],
            .resourceClaim: [DeviceIndexes.claimsByPool],
        ]
    }

    // MARK: Following the view

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        switch change.kind {
        case .node:
            let name: String = change.latest.name
            if cluster.updateNode(name, from: change.old, to: change.new) { pending.fire(.nodes) }
        case .namespace:
            let name: String = change.latest.name
            if cluster.updateNamespace(name, labels: change.new?.labels) { pending.fire(.room) }
        case .pod:
            observePlaced(change)
            observePending(change)
            metrics?.pending.set(pending.entries.count)
        case .persistentVolume, .persistentVolumeClaim, .storageClass, .csiNode, .csiDriver,
            .csiStorageCapacity, .volumeAttachment:
            pending.fire(.storage)
        case .deviceClass:
            areClassesStale = true
            pending.fire(.nodes)
        case .resourceSlice: pending.fire(.devices)
        case .resourceClaim:
            pending.fire(.claim(change.reference))
            if Self.releasesDevices(change) { pending.fire(.devices) }
        default: return
        }
        if pending.hasWork || !ignoredTerms.isEmpty { dirty.mark(Self.key) }
    }

    private static func releasesDevices(_ change: Change) -> Bool {
        guard let old: Object = change.old else { return false }
        let held: [JSON] = DeviceClaims.results(of: old)
        // The round that made a claim for extended resources kept devices free for it.
        if held.isEmpty { return old.annotation(DeviceClaims.extendedAnnotation) != nil }
        return held != change.new.map(DeviceClaims.results)
    }

    private mutating func observePlaced(_ change: Change) {
        func placement(_ object: Object?) -> (node: String, footprint: Footprint)? {
            guard let object else { return nil }
            let pod = CoreV1.Pod(object)
            if pod.spec.nodeName.isEmpty || pod.hasEnded { return nil }
            return (pod.spec.nodeName, footprint(of: object))
        }
        let (old, new) = (placement(change.old), placement(change.new))
        if let old, let new, old == new { return }
        if let new {
            cluster.add(new.footprint, to: new.node)
            pending.fire(.neighbours(nil))
            pending.fire(.neighbours(new.footprint.namespace))
            if old == nil { noteIgnoredTerms(of: change.latest, new.footprint) }
        }
        if let old {
            cluster.remove(old.footprint, from: old.node)
            pending.fire(.room)
        }
        if change.new == nil {
            footprints.forget(change.latest) { [cluster] in cluster.holdsAnywhere($0) }
        }
    }

    /// A pod that names its node is placed without having met the scheduler's limits.
    private mutating func noteIgnoredTerms(of pod: Object, _ footprint: Footprint) {
        guard pod.spec["affinity"] != nil else { return }
        if let excess: String = PlacementSize(podSpec: pod.spec).affinityExcess {
            ignoredTerms[ObjectReference(pod)] = "The terms do not affect other pods: \(excess)"
        } else if cluster.carried.isConfined(pod.namespace),
            !footprint.terms.allSatisfy(\.isLocal)
        {
            ignoredTerms[ObjectReference(pod)] =
                "The terms do not affect pods of other namespaces: this namespace has more than "
                + "\(CarriedTerms.foreignMax) different terms that select other namespaces"
        }
    }

    private mutating func footprint(of pod: Object) -> Footprint {
        sharesResults ? footprints.footprint(of: pod) : Footprint(pod)
    }

    private mutating func sharedNeeds(of pod: Object, profile: String) -> PodNeeds {
        let footprint: Footprint = self.footprint(of: pod)
        let rules = PodNeeds.Rules(CoreV1.Pod(pod).spec, profile: profile)
        let hash: Int = footprint.hashValue
        for known in knownNeeds[hash] where known.footprint == footprint && known.rules == rules {
            return known
        }
        let needs = PodNeeds(footprint, rules)
        knownNeeds.add(needs, hash: hash)
        return needs
    }

    private mutating func observePending(_ change: Change) {
        let reference: ObjectReference = change.reference
        let pod = CoreV1.Pod(change.new?.json ?? .null)
        let profile: String = pod.spec.schedulerName.isEmpty ? Self.name : pod.spec.schedulerName
        let isOurs: Bool =
            change.new?.isBeingDeleted == false && pod.spec.nodeName.isEmpty && !pod.hasEnded
            && configuration.profiles[profile] != nil
        let nominated: String = isOurs ? pod.status.nominatedNodeName : ""
        if let previous: String = nominations[reference], previous != nominated {
            pending.fire(.room)
        }
        nominations[reference] = nominated.isEmpty ? nil : nominated
        if let entry = pending.entries[reference], !isOurs || entry.uid != pod.metadata.uid {
            if !pod.spec.nodeName.isEmpty { metrics?.bound(waitingSince: entry.queued) }
            pending.remove(reference)
            extenders.forget(reference)
            // Others may have been refused the room that was planned for this pod.
            if pod.spec.nodeName.isEmpty { pending.fire(.room) }
        }
        guard isOurs, let object: Object = change.new else { return }
        if pending.entries[reference] != nil, change.old?.spec == object.spec,
            change.old?.labels == object.labels,
            ["resourceClaimStatuses", "extendedResourceClaimStatus"].allSatisfy({
                change.old?.status[$0] == object.status[$0]
            })
        {
            return
        }
        let needs: PodNeeds = sharedNeeds(of: object, profile: profile)
        let entry = PendingPods.Entry(
            uid: object.uid, created: object.creationTimestamp ?? WallTime(seconds: 0),
            needs: needs, queued: metrics?.now())
        pending.add(reference, entry)
    }

    // MARK: Rounds

    public mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext)
        -> Plan
    {
        var round = Round(context)
        if exchange(&areClassesStale, with: false) {
            cluster.update(DeviceClasses(round.view.all(.deviceClass)))
        }
        for pods in exchange(&unseen, with: []) { pods.count(in: &cluster) }
        retryFailedWrites(round)
        collectAnswers(&round)
        for (reference, reason) in ignoredTerms {
            guard let pod: Object = round.view[reference] else { continue }
            round.plan.record(EventRecord(.warning, "AffinityIgnored", reason, about: pod))
        }
        ignoredTerms = [:]
        pending.wake(now: round.steadyNow)
        reserveRoom(&round)
        pending.queue.startRound()
        while !round.isFull,
            let (reference, needs) = pending.take(effortLeft: Round.effortMax - round.effort)
        {
            // A nominated pod keeps its room from pods of equal or lower priority.
            while let next = round.nominees.last,
                next.footprint.priority >= needs.footprint.priority
            {
                round.nominees.removeLast()
                assume(next.pod, next.footprint, on: next.node, &round)
            }
            let started: MonotonicTime? = metrics?.now()
            let effort: Int = round.effort
            round.outcome = nil
            if let pod: Object = round.view[reference] { schedule(pod, needs, &round) }
            pending.queue.charge(
                reference.namespace, priority: needs.footprint.priority,
                effort: round.effort - effort)
            metrics?.attempted(round.outcome, since: started)
        }
        for entry in round.assumed.values { cluster.count(entry.footprint, -1, on: entry.node) }
        round.writeBudgets()
        for pod in round.deferred + extenders.takeNextInLine() { pending.enqueue(pod) }
        if pending.hasQueued { round.plan.requeue(afterMilliseconds: 0) }
        if let time: WallTime = pending.nextRetry {
            round.plan.requeue(at: time, now: round.steadyNow)
        }
        context.random = round.random
        return round.plan
    }

    /// The view now shows whether the last plan was admitted and committed.
    private mutating func retryFailedWrites(_ round: Round) {
        for (reference, message) in written {
            guard let entry = pending.entries[reference], let pod: Object = round.view[reference]
            else { continue }
            if let message, CoreV1.Pod(pod).scheduledCondition?.message == message { continue }
            pending.fire(.room)
            if entry.isQueued { continue }
            if entry.errors < 3 {
                pending.entries[reference]?.errors += 1
                pending.enqueue(reference)
            } else {
                backOff(reference, now: round.steadyNow)
            }
        }
        written = []
    }

    private mutating func reserveRoom(_ round: inout Round) {
        for (pod, name) in nominations.merging(extenders.binding, uniquingKeysWith: { $1 }) {
            guard let node: Int = cluster.index(of: name),
                let footprint: Footprint = pending.entries[pod]?.needs.footprint.nominated
            else { continue }
            if extenders.binding[pod] != nil {
                assume(pod, footprint, on: node, &round)
            } else {
                round.nominees.append(Round.Assumption(pod: pod, footprint: footprint, node: node))
            }
        }
        round.nominees.sort { $0.footprint.priority < $1.footprint.priority }
    }

    mutating func assume(
        _ pod: ObjectReference, _ footprint: Footprint, on node: Int, _ round: inout Round
    ) {
        cluster.count(footprint, 1, on: node)
        round.assumed[pod] = Round.Assumption(pod: pod, footprint: footprint, node: node)
        round.failures = [:]
    }

    mutating func backOff(_ pod: ObjectReference, now: WallTime) {
        let doublings: Int = min(pending.entries[pod]?.errors ?? 0, 30)
        let limits: ClosedRange<Int> = configuration.backoffSeconds
        let seconds: Int = min(limits.lowerBound << doublings, limits.upperBound)
        pending.entries[pod]?.errors += 1
        pending.delay(pod, until: now.adding(seconds: Int64(seconds)))
    }

    private mutating func collectAnswers(_ round: inout Round) {
        for result in extenders.takeResults() {
            let reference = ObjectReference(result.pod)
            for warning in result.answer.warnings {
                round.plan.record(
                    EventRecord(.warning, "ExtenderSkipped", warning, about: result.pod))
            }
            if let node: String = result.answer.boundTo {
                round.recordBinding(result.pod, to: node)
                // The extender may not have bound the pod after all.
                pending.delay(reference, until: round.steadyNow.adding(seconds: 30))
            } else {
                if pending.entries[reference]?.uid == result.pod.uid {
                    extenders.answers[reference] = result.answer
                }
                pending.enqueue(reference)
            }
        }
    }
}
