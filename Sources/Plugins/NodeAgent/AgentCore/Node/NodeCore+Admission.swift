import Basics
import Documents
import Objects
import PodRules
import Resources
import Views

/// The new pods that wait, in their order, for the Node to be read.
struct Admissions: Sendable {
    /// `isCovered` is whether the pod came before the read that is under way.
    fileprivate var waiting: [(pod: Object, isCovered: Bool)] = []
    /// Those that have waited, and are now being inspected again.
    fileprivate var checked: Set<String> = []
    fileprivate var isReading: Bool = false
    /// Pods rejected in a row, by their controller's uid.
    fileprivate var rejections: [String: UInt64] = [:]

    var uids: [String] { waiting.map(\.pod.uid) }

    /// Returns false if the pod is not waiting.
    mutating func update(_ pod: Object) -> Bool {
        guard let index: Int = waiting.firstIndex(where: { $0.pod.uid == pod.uid }) else {
            return false
        }
        waiting[index].pod = pod
        return true
    }

    mutating func remove(_ uid: String) { waiting.removeAll { $0.pod.uid == uid } }

    /// A controller replaces a failed pod at once, so each further rejection takes longer.
    fileprivate mutating func rejectionDelay(for pod: Object, isRejected: Bool) -> UInt64 {
        guard let owner: String = pod.controllerOwner?.uid else { return 0 }
        if rejections.count > 1_000 { rejections = [:] }
        let count: UInt64 = rejections[owner] ?? 0
        rejections[owner] = isRejected ? min(count + 1, 60) : nil
        return count * 1_000
    }
}

/// Whether a pod, or its new size, fits on the node.
extension NodeCore {
    mutating func admit(
        _ pod: Object, _ sandbox: PodSandbox?, _ containers: [RuntimeContainer], health: PodHealth
    ) {
        let (uid, isStatic) = (pod.uid, StaticPod.isStatic(pod))
        let isChecked: Bool = admissions.checked.remove(uid) != nil
        // A pod that was admitted before keeps its place.
        let isNew: Bool = sandbox == nil && CoreV1.Pod(pod).status.startTime == nil
        var rejection: RuntimeError?
        if isNew, shutdown != nil {
            rejection = RuntimeError("NodeShutdown", "The node is shutting down")
        } else if isNew, !isStatic {
            rejection = fit(without: uid).misfit(pod).map { RuntimeError($0.reason, $0.message) }
            // The scheduler may have seen a newer Node.
            if !isChecked, rejection != nil || node.object == nil || !admissions.waiting.isEmpty {
                admissions.waiting.append((pod, false))
                return readNode()
            }
        }
        var lifecycle = PodLifecycle(
            PodDescription(pod), sandbox: sandbox, containers: withResults(containers, of: uid),
            status: pod.status, begun: begun[uid] ?? [], stops: stops[uid] ?? [:], now: now,
            wall: wall)
        (lifecycle.runtimeName, lifecycle.features) = (settings.runtimeName, node.features)
        if sandbox == nil, rejection == nil, let isolation: RuntimeIsolation = settings.isolation {
            rejection = PodAdmission.rejection(
                pod, isolation: isolation, features: node.features,
                unsafeSysctls: settings.node.unsafeSysctls)
        }
        if isNew, rejection == nil { warnOfUnsupportedFields(pod, since: nil) }
        let delay: UInt64 = admissions.rejectionDelay(for: pod, isRejected: rejection != nil)
        lifecycle.rejection = rejection.map { ($0, now.advanced(milliseconds: delay)) }
        var entry = Entry(
            object: pod, lifecycle: lifecycle,
            footprint: PodFootprint(lifecycle.allocated.applied(to: pod)), isStatic: isStatic)
        entry.isUnconfirmed = resumed.contains(uid) && sandbox?.isReady != true
        (entry.health, entry.shownResources) = (health, Self.shownResources(of: pod))
        pods[uid] = entry
        effects.append(.admitted(pod, isNew: isNew, isSaved: rejection == nil && !isStatic))
        apply(uid) { lifecycle, now, _ in lifecycle.advance(now: now) }
    }

    /// Does nothing while a read is under way.
    mutating func readNode() {
        guard !admissions.isReading else { return }
        admissions.isReading = true
        for index in admissions.waiting.indices { admissions.waiting[index].isCovered = true }
        effects.append(.readNode)
    }

    mutating func nodeRead(_ object: Object?) {
        (node.object, admissions.isReading) = (object, false)
        for (pod, isCovered) in admissions.waiting where isCovered {
            admissions.checked.insert(pod.uid)
            effects.append(.inspect(pod))
        }
        admissions.waiting.removeAll(where: \.isCovered)
        if !admissions.waiting.isEmpty { readNode() }
        for uid in pods.filter({ $1.setup?.waitsFor == .node }).keys.sorted() {
            resumeSetup(of: uid, after: .node, failure: nil)
        }
    }

    func fit(without uid: String) -> NodeFit {
        var others: [PodFootprint] = []
        for (other, entry) in pods
        where other != uid && entry.lifecycle.endingSince == nil && entry.lifecycle.rejection == nil
        {
            others.append(entry.footprint)
        }
        var fit = NodeFit(allocatable: node.allocatable, others: others)
        (fit.node, fit.pressures) = (node.object, pressure.monitor.conditions)
        fit.hasHostPorts = settings.isolation ?? .containers == .containers
        return fit
    }

    mutating func retryResizes() {
        let waiting: [Object] = pods.values.filter(\.lifecycle.wantsResize).map(\.object)
        guard !waiting.isEmpty else { return }
        let times: [String: MonotonicTime] = pods.compactMapValues(\.lifecycle.deferredAt)
        for pod in PodAdmission.resizeOrder(waiting, deferredAt: times) {
            // Room that an earlier pod has freed goes to the first in line.
            if mayHaveRoom { return }
            apply(pod.uid, retriesResize: true) { _, _, _ in [] }
        }
    }

    mutating func warnOfUnsupportedFields(_ pod: Object, since known: Object?) {
        guard let isolation: RuntimeIsolation = settings.isolation else { return }
        let features: RuntimeFeatures = node.features
        let told: [String] =
            known.map { UnsupportedFields.of($0, isolation: isolation, features: features) } ?? []
        let place: String = isolation == .containers ? "this node" : "the process runtime"
        for field in UnsupportedFields.of(pod, isolation: isolation, features: features)
        where !told.contains(field) {
            let message: String = "\(field) is not supported by \(place) and is not enforced"
            effects.append(
                .event(PodEvent("UnsupportedField", message, isWarning: true), about: pod))
        }
    }
}
