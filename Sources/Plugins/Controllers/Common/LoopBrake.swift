package import Basics
package import ObjectCache
package import Objects
import Pipeline
package import Reconciling

/// Slows the keys of a controller that keep making the same writes, as when a webhook or another
/// controller undoes them. Otherwise such a loop would fill the store and its history.
///
/// Only repeats wait. A new plan goes ahead at once, and so does one that answers a change of a
/// kind that the key does not write, such as a pod's for a Service.
package struct LoopBrake: Reconciler {
    private struct Activity {
        var plans: Int = 0
        var written: Set<ResourceKind> = []
        var seen: Set<PlanFingerprint> = []
        /// Grows with each repeat. New plans and idle seconds reduce it.
        var repeats: Int = 0
        var lastWrite: MonotonicTime
        var hasOutsideCause: Bool = false
        var isReported: Bool = false
        /// The key's own object is among those that it creates.
        var createsItself: Bool = false

        var nextRepeat: MonotonicTime {
            guard repeats >= freeRepeats else { return lastWrite }
            let delay: UInt64 = 100 << UInt64(min(repeats - freeRepeats, 9))
            return lastWrite.advanced(milliseconds: min(delay, delayMillisecondsMax))
        }
    }

    /// Plans are compared only after so many, which most keys never reach.
    private static let freePlans: Int = 20
    private static let freeRepeats: Int = 50
    private static let fingerprintsMax: Int = 256
    private static let delayMillisecondsMax: UInt64 = 30_000
    private static let memoryMilliseconds: UInt64 = 60_000
    /// When there are more, the keys that have written little are forgotten.
    private static let keysMax: Int = 4096

    private var controller: any Reconciler
    private var activities: [ObjectReference: Activity] = [:]
    private var lastSweep: MonotonicTime = MonotonicTime(nanoseconds: 0)

    package init(_ controller: any Reconciler) { self.controller = controller }

    package var component: String { controller.component }
    package var startKeys: [ObjectReference] { controller.startKeys }
    package var indexes: [ResourceKind: [ObjectIndex]] { controller.indexes }
    package var observedKinds: [ResourceKind]? { controller.observedKinds }
    package func observes(_ kind: ResourceKind) -> Bool { controller.observes(kind) }

    package func attribution(for kind: ResourceKind) -> Attribution {
        controller.attribution(for: kind)
    }

    package mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        let known: Int = dirty.keys.count
        controller.observe(change, in: view, now: now, dirty: &dirty)
        guard !activities.isEmpty else { return }
        for key in dirty.keys[known...] {
            guard let writesKind: Bool = activities[key]?.written.contains(change.kind) else {
                continue
            }
            if change.old == nil, key == change.reference, activities[key]?.createsItself == false {
                // Another object has taken the name.
                activities[key] = nil
            } else if !writesKind {
                activities[key]?.hasOutsideCause = true
            }
        }
    }

    package mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext)
        -> Plan
    {
        let plan: Plan = controller.reconcile(key, &context)
        guard !plan.writes.isEmpty else { return plan }
        let uptime: MonotonicTime = context.view.uptime
        var activity: Activity = takeActivity(of: key, uptime: uptime)
        defer { activities[key] = activity }
        if activity.plans >= Self.freePlans, !activity.hasOutsideCause {
            if activity.seen.count == Self.fingerprintsMax { activity.seen = [] }
            if activity.seen.insert(PlanFingerprint(plan, of: key, now: context.now)).inserted {
                activity.repeats = max(0, activity.repeats - 4)
            } else if uptime < activity.nextRepeat {
                return hold(plan, key, &activity, context.view)
            } else {
                let idleSeconds = Int(uptime.milliseconds(since: activity.nextRepeat) / 1000)
                activity.repeats = min(
                    max(0, activity.repeats - idleSeconds) + 1, Self.freeRepeats + 9)
            }
        }
        activity.plans += 1
        activity.lastWrite = uptime
        activity.hasOutsideCause = false
        for write in plan.writes where activity.written.insert(write.subject.kind).inserted {
            if case .create(let object) = write, ObjectReference(object) == key {
                activity.createsItself = true
            }
        }
        return plan
    }

    private mutating func takeActivity(of key: ObjectReference, uptime: MonotonicTime) -> Activity {
        if let known: Activity = activities.removeValue(forKey: key),
            uptime < known.lastWrite.advanced(milliseconds: Self.memoryMilliseconds)
        {
            return known
        }
        if uptime.milliseconds(since: lastSweep) >= Self.memoryMilliseconds {
            lastSweep = uptime
            activities = activities.filter {
                uptime.milliseconds(since: $0.value.lastWrite) < Self.memoryMilliseconds
            }
        }
        if activities.count >= Self.keysMax {
            activities = activities.filter { $0.value.plans >= Self.freePlans }
            if activities.count >= Self.keysMax / 2 { activities = [:] }
        }
        return Activity(lastWrite: uptime)
    }

    private func hold(
        _ plan: Plan, _ key: ObjectReference, _ activity: inout Activity, _ view: ClusterView
    ) -> Plan {
        var held = Plan()
        for job in plan.jobs { held.start(job) }
        if let delay: UInt64 = plan.requeueAfterMilliseconds {
            held.requeue(afterMilliseconds: max(100, delay))
        }
        _ = held.isDue(activity.nextRepeat, uptime: view.uptime)
        if !activity.isReported, let object: Object = view[key], let write = plan.writes.first {
            activity.isReported = true
            let message: String =
                "\(component) keeps repeating a write to \(write.subject.kind.plural) and is "
                + "backing off; look for a webhook or controller that undoes it"
            held.record(EventRecord(.warning, "ReconcileLoop", message, about: object))
        }
        return held
    }
}
