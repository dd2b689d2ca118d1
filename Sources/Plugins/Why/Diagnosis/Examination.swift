import Basics
import Documents
import Kinds
import Objects
import Views

/// What is broken in the view: the cluster's faults first, and then by namespace and object, with
/// symptoms under their causes. Equal views give equal results, in which no `id` occurs twice.
package func findings(_ view: DiagnosisView) -> [Finding] { examine(view).grouped() }

/// The same findings, and by UID a few words on each pod that one of them is about.
package func findingsWithPods(_ view: DiagnosisView) -> (
    findings: [Finding], pods: [String: String]
) {
    let examination = examine(view)
    return (examination.grouped(), examination.podReasons)
}

/// The findings of a view, and what else does not work there without being a fault.
package struct Assessment: Sendable {
    package let findings: [Finding]
    /// What is within its grace period. Only their objects, messages and sources have a meaning.
    package let waits: [Finding]
    /// What is switched off or unused, as somebody has asked for. They have the form of `waits`.
    package let remarks: [Finding]
    /// What is probably a mistake, although nothing is seen to fail. They have that form too.
    package let doubts: [Finding]
    /// The workloads that seem to work, each with a log to ask `complaining(in:)` about.
    package let working: [Finding]

    package init(_ view: DiagnosisView) {
        let examination = examine(view)
        findings = examination.grouped()
        waits = examination.waits.filter {
            $0.sources.count > 1 || examination.firstFinding(about: $0.object) == nil
        }
        remarks = examination.remarks
        if view.allowsComparisons { examination.checkDoubts() }
        doubts = examination.doubts
        working = examination.workingPrograms()
    }
}

private func examine(_ view: DiagnosisView) -> Examination {
    let examination = Examination(view)
    // Causes come before what can follow from them.
    examination.checkNodes()
    examination.checkStorage()
    examination.checkWorkloads()
    examination.checkMeasurements()
    examination.checkServices()
    examination.checkLoopbackPorts()
    examination.checkOtherKinds()
    examination.checkIngresses()
    examination.checkGateways()
    examination.checkRouteReports()
    examination.checkCalls()
    examination.checkDependencies()
    examination.checkReleases()
    examination.checkExtensions()
    examination.checkAutoscalers()
    examination.checkBudgets()
    examination.checkBindings()
    examination.checkDeletions()
    examination.checkWarnings()
    examination.addNearMisses()
    return examination
}

/// One run of the rules over a view: its indexes, and the findings so far.
final class Examination {
    /// The position of a finding in `found`.
    typealias Handle = Int

    let view: DiagnosisView
    let workloads: WorkloadIndex
    let lookups: Lookups
    /// By Service and port, the NetworkPolicies that keep the ingress proxy from it.
    var barriers: [ObjectID: [Int64: PolicyRefusal]] = [:]
    /// The Services that have no backend, whether or not that is a fault of their own.
    var outages: [ObjectID: Outage] = [:]
    /// By Service, the ready pods whose sockets are known.
    var observedBackends: [ObjectID: [Pod]] = [:]
    /// By route and the name of a Service that it leads to, what keeps its requests from there.
    var routeBackends: [ObjectID: [String: (service: ObjectID, finding: Handle?)]] = [:]
    /// By Ingress, a finding that fails the requests to all of its backends.
    var closures: [ObjectID: Handle] = [:]
    /// By Secret, the finding about the custom resource that should fill it.
    var failedIssuers: [ObjectID: Handle] = [:]
    /// By finding, a pod that has the trouble, or whose answers make a route fail.
    var witnesses: [Handle: Pod] = [:]
    /// By workload, the first finding about the calls of its pods.
    var failingCalls: [ObjectID: Handle] = [:]
    /// By the UID of a pod, why it does not work.
    var podReasons: [String: String] = [:]
    private(set) var found: [Finding] = []
    private var handles: [String: Handle] = [:]
    private var firsts: [ObjectID: Handle] = [:]
    /// From symptom to cause. It has no cycle.
    private var causes: [Handle: Handle] = [:]
    /// By the UID of their object.
    private(set) var events: [String: [CoreV1.Event]] = [:]
    private(set) var waits: [Finding] = []
    private(set) var remarks: [Finding] = []
    private(set) var doubts: [Finding] = []
    /// How many more searches through a whole kind the doubts may make.
    private var comparisonsLeft: Int = 200
    /// The position in `waits` of the first that holds up an object.
    private var firstWaits: [ObjectID: Int] = [:]
    /// The messages of all waits, remarks and doubts.
    private var noted: Set<String> = []

    init(_ view: DiagnosisView) {
        self.view = view
        workloads = WorkloadIndex(view)
        lookups = Lookups(view)
        for object in view.all(.event) where DiagnosisView.reads(event: object) {
            let event = CoreV1.Event(object)
            let about = event.involvedObject
            let home = about.namespace.isEmpty ? "default" : about.namespace
            guard home == object.namespace else { continue }
            events[about.uid, default: []].append(event)
        }
    }

    /// Records a finding. Of several with one `id`, the first counts.
    @discardableResult
    func report(_ finding: Finding, under cause: Handle? = nil) -> Handle {
        let id = finding.id
        if let known = handles[id] { return known }
        let handle = found.count
        found.append(finding)
        handles[id] = handle
        firsts[finding.object] = firsts[finding.object] ?? handle
        causes[handle] = cause
        return handle
    }

    /// Adds what was observed to the finding that explains it.
    func confirm(_ handle: Handle, by evidence: String, since start: WallTime) {
        guard found[handle].since == nil else { return }
        found[handle].evidence.append(Finding.line(evidence))
        found[handle].since = start
    }

    /// Puts these lines before the finding's evidence, and drops the line that they make needless.
    func explain(
        _ handle: Handle, by lines: [String], insteadOf needless: String? = nil,
        related: [ObjectID] = []
    ) {
        let (old, dropped) = (found[handle].evidence, needless.map { Finding.line($0) })
        let new: [String] = lines.map { Finding.line($0) }.filter { !old.contains($0) }
        found[handle].evidence = new + old.filter { $0 != dropped }
        found[handle].related += related
    }

    /// Records that something does not work yet, which is normal for a while.
    func wait(
        _ object: ObjectID, _ predicate: String, _ sources: [ObjectID] = [], subject: String? = nil
    ) {
        let entry = Finding(
            "Waiting", object, predicate, subject: subject, next: "", sources: sources)
        guard noted.insert(entry.message).inserted else { return }
        firstWaits[object] = firstWaits[object] ?? waits.count
        waits.append(entry)
    }

    /// Records that `user` is held up by whatever `object` waits for.
    func share(waitOf object: ObjectID, with user: ObjectID) {
        guard let position = firstWaits[object] else { return }
        waits[position].sources.append(user)
        firstWaits[user] = firstWaits[user] ?? position
    }

    func firstWait(about object: ObjectID) -> Finding? { firstWaits[object].map { waits[$0] } }

    /// Records that something does not work because nobody wants it to.
    func remark(_ object: ObjectID, _ predicate: String) {
        let entry = Finding("Intended", object, predicate, next: "")
        if noted.insert(entry.message).inserted { remarks.append(entry) }
    }

    /// Records what is probably a mistake, although nothing is seen to fail.
    func doubt(
        _ object: ObjectID, _ predicate: String, _ sources: [ObjectID] = [],
        reason: String = "Doubtful"
    ) {
        let entry = Finding(reason, object, predicate, next: "", sources: sources)
        if noted.insert(entry.message).inserted { doubts.append(entry) }
    }

    /// Takes one of the searches that the doubts may make. False if none is left.
    func mayCompare() -> Bool {
        comparisonsLeft -= 1
        return comparisonsLeft >= 0
    }

    /// Reports that `object` names `target`, if that is known not to exist.
    @discardableResult
    func require(
        _ target: ObjectID, by object: ObjectID, _ verb: String, evidence: String = "",
        fault: Finding.Fault = .tenant
    ) -> Handle? {
        guard view.lacks(target) else { return nil }
        let name = target.namespace == object.namespace ? target.description : target.place
        return report(
            Finding(
                "Missing" + target.kind.kind, object, "\(verb) \(name), which does not exist",
                detail: name, evidence: [evidence],
                next: "create \(name), or name one that \(target.list.kubectl("get")) lists",
                sources: [target], fault: fault))
    }

    /// Makes a finding a symptom of a later one, unless that follows from it.
    func blame(_ symptom: Handle, on cause: Handle) {
        if causes[symptom] == nil, root(of: cause) != symptom { causes[symptom] = cause }
    }

    /// Changes what a finding has beyond its `id`.
    func amend(_ handle: Handle, _ change: (inout Finding) -> Void) { change(&found[handle]) }

    func firstFinding(about object: ObjectID) -> Handle? {
        // An object that the view has deferred may have one.
        if view.defers(object.kind) { _ = view[object] }
        return firsts[object]
    }

    /// The objects of a kind that are not on their way out.
    func living(_ kind: ResourceKind) -> [Object] { view.atHand(kind).filter(view.isStaying) }

    /// False for an unknown time.
    func hasPassed(_ seconds: Int64, since start: WallTime?) -> Bool {
        start.map { view.now.seconds - $0.seconds >= seconds } ?? false
    }

    func latestEvent(
        of object: Object, since start: WallTime? = nil, where fits: (CoreV1.Event) -> Bool
    ) -> CoreV1.Event? {
        events[object.uid]?.filter {
            $0.metadata.namespace == object.namespace && $0.time >= start ?? $0.time && fits($0)
        }.max { $0.time < $1.time }
    }

    private func root(of handle: Handle) -> Handle {
        var root = handle
        while let next = causes[root] { root = next }
        return root
    }

    fileprivate func grouped() -> [Finding] {
        var result = found
        for handle in found.indices where causes[handle] != nil {
            result[root(of: handle)].symptoms.append(found[handle])
        }
        return handles.filter { causes[$0.value] == nil }
            .map { (rank: found[$0.value].fault == .cluster ? 0 : 1, id: $0.key, handle: $0.value) }
            .sorted(by: <).map { result[$0.handle] }
    }
}

extension DiagnosisView {
    /// Whether neither the object nor its namespace is being deleted.
    func isStaying(_ object: Object) -> Bool {
        !object.isBeingDeleted
            && self[ObjectID(.namespace, "", object.namespace)]?.isBeingDeleted != true
    }
}

extension CoreV1.Event {
    var time: WallTime {
        series.lastObservedTime ?? lastTimestamp ?? eventTime ?? WallTime(seconds: 0)
    }
}

extension Object {
    /// Conditions have one shape in all kinds.
    var conditions: [MetaV1.Condition] {
        (status["conditions"]?.elements ?? []).map { MetaV1.Condition($0) }
    }

    func condition(_ type: String, is status: String) -> MetaV1.Condition? {
        conditions.first { $0.type == type && $0.status == status }
    }
}

extension Sequence<String> {
    /// The first few, for a sentence.
    var listed: String {
        let all = Array(self)
        let rest = all.count > 8 ? " and \(all.count - 8) more" : ""
        return all.isEmpty ? "none" : all.prefix(8).joined(separator: ", ") + rest
    }
}
