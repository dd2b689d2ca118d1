import Basics
package import Diagnosis
import Documents
import GatewayKinds
import Kinds
package import Objects
import Views

/// Finds the change with which a finding appeared. See docs/guides/why.md.
///
/// It reads nothing but its arguments, and would rather name no change than a wrong one.
package final class CauseSearch {
    package enum Verdict: Sendable {
        /// The objects have the fault with this change, and not without it.
        case certain(Suspect)
        /// Pods have failed since this change, and no other one could explain how they fail.
        case likely(Suspect)
        /// Several changes could explain it. Their numbers, oldest first.
        case ambiguous([Int64])
        /// It appeared without a change.
        case unprompted
        /// No change has brought it, and the finding's origin states what has.
        case outside
        /// The given changes do not reach back to its start.
        case older
        case tooCostly
    }

    /// What controllers make of a workload, a little later.
    static let derivedKinds: [ResourceKind] = [.pod, .replicaSet, .job]
    static let workloadKinds: [ResourceKind] =
        [.deployment, .statefulSet, .daemonSet, .cronJob, .replicationController] + derivedKinds
    /// These decide whether a route is examined at all.
    private static let routingKinds: [ResourceKind] = [
        .ingressClass, GatewayAPI.gatewayClass, GatewayAPI.gateway, GatewayAPI.listenerSet,
        GatewayAPI.referenceGrant,
    ]

    let view: DiagnosisView
    let past: any RecordedPast
    /// Each touch is under its object and under the lists that hold that.
    private var touches: [ObjectID: [Touch]] = [:]
    private var lists: [ObjectID: [Object]] = [:]
    /// The objects and lists whose touches have been looked for.
    private(set) var sought: Set<ObjectID> = []
    /// How many more objects may be read or examined, for this finding and for the later ones.
    var allowance: Int = 0
    private var reserve: Int

    /// `view` is the state after all touches. `budget` bounds all searches together, in objects.
    package init(_ view: DiagnosisView, _ all: [Touch], _ past: any RecordedPast, budget: Int) {
        (self.view, self.past, reserve) = (view, past, budget)
        for touch in all {
            let id = touch.object
            for key in Set([id, ObjectID(id.kind, id.namespace), ObjectID(id.kind)]) {
                touches[key, default: []].append(touch)
            }
        }
    }

    /// The finding must be one of the view's. It gets at most half of what is left of the budget.
    package func cause(of finding: Finding) async throws(APIError) -> Verdict {
        allowance = reserve / 2
        reserve -= allowance
        defer { reserve += allowance }
        guard allowance > 0 else { return .tooCostly }
        if case .outside = finding.origin { return .outside }
        if let failure = PodFailure(finding) {
            let verdict: Verdict = try await cause(of: failure)
            guard case .outsideUnlessEdited = finding.origin else { return verdict }
            return try await isOfEdit(verdict, finding) ? verdict : .outside
        }
        if finding.reason == "ReleaseFailed" || finding.reason == "ReleaseStuck" {
            // The run of Helm that wrote the record.
            return suspects([finding.object]).last.map(Verdict.certain) ?? .older
        }
        // What a node or an operator reports does not follow from any object.
        if finding.object.kind == .node || finding.reason == "BadCondition" { return .unprompted }
        if finding.isObserved { return try await cause(ofObserved: finding) }
        if let verdict = try await replay(finding) {
            guard case .older = verdict else { return verdict }
            return try await origin(ofClaimIn: finding).map(Verdict.certain) ?? verdict
        }
        guard let failure = finding.symptoms.first.flatMap({ PodFailure($0) }) else {
            return .unprompted
        }
        return try await cause(of: failure)
    }

    /// False if the verdict on a failed pull names nothing, or only the workload's creation.
    private func isOfEdit(_ verdict: Verdict, _ finding: Finding) async throws(APIError) -> Bool {
        if case .unprompted = verdict { return false }
        guard case .likely(let suspect) = verdict,
            let touch = suspect.touches.first(where: { $0.object == finding.object })
        else { return true }
        return try await versions(around: touch).before != nil
    }

    /// No client writes the claims of a StatefulSet. They follow from its creation, because their
    /// templates cannot be edited.
    private func origin(ofClaimIn finding: Finding) async throws(APIError) -> Suspect? {
        guard finding.isOfUnboundClaim else { return nil }
        let claim = finding.object
        for object in view.all(.statefulSet, in: claim.namespace) {
            let (set, templates) = (
                ObjectID(object), AppsV1.StatefulSet(object).spec.volumeClaimTemplates
            )
            let stems = templates.map { "\($0.metadata.name)-\(set.name)-" }
            guard
                stems.contains(where: {
                    claim.name.hasPrefix($0) && UInt(claim.name.dropFirst($0.count)) != nil
                })
            else { continue }
            for suspect in suspects([set]) where allowance > 0 {
                if try await read(set, at: suspect.before).isEmpty,
                    try await read(claim, at: suspect.before).isEmpty
                {
                    return suspect
                }
            }
        }
        return nil
    }

    /// The actions that touched these objects or lists, newest first.
    func suspects(_ ids: [ObjectID]) -> [Suspect] {
        let all = Set(ids)
        sought.formUnion(all)
        let distinct = all.filter {
            $0.name.isEmpty || !all.contains(ObjectID($0.kind, $0.namespace))
        }
        return Suspect.group(distinct.flatMap { touches[$0] ?? [] })
    }

    func read(_ id: ObjectID, at revision: Int64) async throws(APIError) -> [Object] {
        let found = try await past.objects(id, at: revision)
        allowance -= 10 + found.count
        return found
    }

    /// The object just before and just after the touch.
    func versions(around touch: Touch) async throws(APIError) -> (before: Object?, after: Object?) {
        let before = try await read(touch.object, at: touch.revisions.lowerBound - 1).first
        return (before, try await read(touch.object, at: touch.revisions.upperBound).first)
    }

    /// Whether these objects alone give the finding.
    func shows(_ finding: Finding, _ objects: some Collection<Object>, now: WallTime) -> Bool {
        allowance -= 10 + objects.count
        let id = finding.id
        let all = replayed(objects, now: now)
        // What is left out seems missing. That cannot make a pod fail, but can cause a symptom.
        return (PodFailure(finding) == nil ? all : all.flattened).contains { $0.id == id }
    }

    private func replayed(_ objects: some Collection<Object>, now: WallTime) -> [Finding] {
        var earlier = DiagnosisView(complete: objects, now: now)
        earlier.observations.pods = view.observations.pods
        return findings(earlier)
    }

    // MARK: - Faults that the objects themselves show

    /// Takes the changes back one by one, until the finding is gone. The pods stay as they are now,
    /// so it does not matter how long the controllers took. Nil if it depends on further objects.
    func replay(_ finding: Finding) async throws(APIError) -> Verdict? {
        let involved = Self.involved(in: finding)
        var state: [ObjectID: Object] = [:]
        for object in involved.flatMap(present) { state[ObjectID(object)] = object }
        guard shows(finding, state.values, now: view.now) else { return nil }
        for suspect in suspects(involved) {
            guard allowance > 0 else { return .tooCostly }
            let after = state
            for touch in suspect.touches {
                state[touch.object] = try await read(touch.object, at: suspect.before).first
            }
            if shows(finding, state.values, now: view.now) { continue }
            if finding.isObserved {
                return isSound(finding.object, in: state, before: suspect)
                    ? .certain(suspect) : .unprompted
            }
            return try await began(finding, with: suspect, after) ? .certain(suspect) : .unprompted
        }
        return .older
    }

    /// Nothing is known of the sockets of the past. An edit of a Service is proven only if its
    /// earlier version fits those of the present.
    private func isSound(_ id: ObjectID, in state: [ObjectID: Object], before suspect: Suspect)
        -> Bool
    {
        suspect.touched(id) && state[id] != nil
            && !replayed(state.values, now: view.now).flattened.contains { $0.object == id }
    }

    /// Taking back an object's creation ends any finding about it. So this checks that the fault
    /// was there right after the change, and did not come with time or from a controller.
    private func began(_ finding: Finding, with suspect: Suspect, _ replayed: [ObjectID: Object])
        async throws(APIError) -> Bool
    {
        let lags = suspect.touches.contains { Self.workloadKinds.contains($0.object.kind) }
        var objects: [Object] = []
        for id in Self.involved(in: finding) {
            if id.name.isEmpty, id.kind == .event || lags && Self.derivedKinds.contains(id.kind) {
                objects += replayed.values.filter { ObjectID($0.kind, $0.namespace) == id }
            } else {
                // A finalizer only delays what the change asked for.
                objects += Self.sample(try await read(id, at: suspect.after)).filter {
                    !$0.isBeingDeleted || replayed[ObjectID($0)] != nil
                }
            }
        }
        let now = finding.reason == "CertificateExpired" ? suspect.time : view.now
        guard shows(finding, objects, now: now) else { return false }
        // What is missing may have been there in between.
        for id in finding.sources where view.lacks(id) {
            if try await read(id, at: suspect.after).isEmpty,
                try await past.wasDeleted(id, after: suspect.after)
            {
                return false
            }
        }
        return true
    }

    /// The objects and lists from which the finding follows.
    static func involved(in finding: Finding) -> [ObjectID] {
        var ids = finding.sources + finding.related
        for id in ids.dropFirst() where workloadKinds.contains(id.kind) {
            ids += workloadKinds.map { ObjectID($0, id.namespace) }
        }
        if finding.object.kind == .ingress || finding.object.kind.group == GatewayAPI.group {
            ids += routingKinds.map { ObjectID($0) }
        }
        var seen: Set<ObjectID> = []
        return ids.filter { seen.insert($0).inserted }
    }

    func present(_ id: ObjectID) -> [Object] {
        guard id.name.isEmpty else { return view[id].map { [$0] } ?? [] }
        let all =
            lists[id]
            ?? Self.sample(view.all(id.kind, in: id.namespace.isEmpty ? nil : id.namespace))
        lists[id] = all
        return all
    }

    /// One pod stands for the replicas that no selector tells apart.
    private static func sample(_ objects: [Object]) -> [Object] {
        var seen: Set<[String: String]> = []
        return objects.filter { object in
            guard object.kind == .pod, !object.isBeingDeleted, let owner = object.controllerOwner
            else { return true }
            var traits = object.labels
            traits[""] = owner.uid + CoreV1.Pod(object).status.phase
            return seen.insert(traits).inserted
        }
    }
}

extension Finding {
    /// Such a claim holds no data yet.
    var isOfUnboundClaim: Bool { reason == "MissingStorageClass" || reason == "ClaimPending" }
}
