import Basics
import Documents
import Kinds
import Objects
import PodRules
import Reconciling
import Views

/// The attempt to schedule one pod.
extension Scheduler {
    private struct Attempt {
        let pod: Object
        let reference: ObjectReference
        /// The node that an earlier attempt nominated, or the empty string.
        let nominated: String
        let volumes: PodVolumes
        let devices: PodDevices?
        let chain: ExtenderChain
        let answer: ExtenderAnswer?
        var search: NodeSearch

        /// Whether other pods with the same needs fail in the same way.
        var isTypical: Bool {
            nominated.isEmpty && volumes.claims.isEmpty && devices == nil && chain.isEmpty
        }
    }

    mutating func schedule(_ pod: Object, _ needs: PodNeeds, _ round: inout Round) {
        let reference = ObjectReference(pod)
        let typed = CoreV1.Pod(pod)
        guard let profile: Profile = configuration.profiles[needs.rules.profile] else { return }
        guard typed.spec.schedulingGates.isEmpty else {
            return explain(pod, .gated, "The pod has scheduling gates", &round)
        }
        if let excess: String = needs.rules.size.excess {
            // Not `Unschedulable`, for which an autoscaler would add nodes in vain.
            return explain(pod, .error, "The pod exceeds a limit: \(excess)", &round)
        }
        if needs.rules.size.isCostly { round.effort += Round.effortMax / 16 }
        let sharesClaim: Bool = needs.footprint.claims.contains {
            round.taken.contains(.init(.persistentVolumeClaim, namespace: pod.namespace, name: $0))
        }
        let deviceClaims: [DeviceClaims.Use] =
            profile.filters.contains(.dynamicResources) ? DeviceClaims.uses(of: pod) : []
        // The pod comes back when its status names the claims that are being made for it.
        if deviceClaims.contains(where: { $0.claim == nil }) { return }
        let sharesDevices: Bool = deviceClaims.compactMap(\.claim).contains {
            round.taken.contains(.init(.resourceClaim, namespace: pod.namespace, name: $0))
        }
        if sharesClaim || sharesDevices { return round.deferred.append(reference) }
        let chain: ExtenderChain = extenders.chain(for: needs)
        let answer: ExtenderAnswer? = extenders.answers.removeValue(forKey: reference)
        if answer == nil, extenders.holdsBack(reference, chain) { return }
        if extenders.binding.removeValue(forKey: reference) != nil { pending.fire(.room) }
        if let own = round.assumed.removeValue(forKey: reference) {
            cluster.count(own.footprint, -1, on: own.node)
            round.failures = [:]
        }
        if let error: String = answer?.error {
            backOff(reference, now: round.steadyNow)
            return explain(pod, .error, error, &round)
        }
        let volumes: PodVolumes
        var devices: PodDevices?
        let usesClasses: Bool = usesDeviceClasses(needs)
        do {
            volumes = try PodVolumes(pod, profile, round.view, taken: round.taken)
            if profile.filters.contains(.dynamicResources),
                !deviceClaims.isEmpty || usesClasses || DeviceClaims.extendedClaim(of: pod) != nil
            {
                devices = try PodDevices(
                    pod, requesting: needs.footprint.requests,
                    sharesResults ? selectors : SelectorCache(), round)
            }
        } catch {
            let diagnosis = Diagnosis(error, nodeCount: cluster.nodeCount)
            return explain(pod, .unschedulable, diagnosis.message, &round)
        }
        var attempt = Attempt(
            pod: pod, reference: reference, nominated: typed.status.nominatedNodeName,
            volumes: volumes, devices: devices, chain: chain, answer: answer,
            search: takeSearch(needs, profile))
        if !volumes.claims.isEmpty { attempt.search.extraFilters = [{ volumes.refusal($0, $1) }] }
        if let devices {
            attempt.search.extraFilters.append { devices.refusal($0, $1) }
        } else if usesClasses {
            attempt.search.extraFilters.append { PodDevices.shortage(needs, on: $0, $1) }
        }
        decide(&attempt, &round)
        round.effort += devices?.effort ?? 0
        let sampled: Int = min(cluster.nodeCount, profile.sampleSize(of: cluster.nodeCount))
        round.effort += volumes.effort(nodeCount: sampled)
        attempt.search.extraFilters = []
        if searches.count >= Self.searchesMax { searches = [:] }
        searches[needs] = attempt.search
        latestSearch = needs
    }

    private func usesDeviceClasses(_ needs: PodNeeds) -> Bool {
        needs.footprint.requests.extended.contains { cluster.deviceClasses.backs($0.name) }
    }

    private mutating func takeSearch(_ needs: PodNeeds, _ profile: Profile) -> NodeSearch {
        if !sharesResults {
            cluster.dropCaches()
            searches = [:]
        }
        let own: NodeSearch? = searches.removeValue(forKey: needs)
        if let own, own.version == cluster.version { return own }
        let previous: NodeSearch? = own ?? latestSearch.flatMap { searches[$0] }
        return NodeSearch(needs, profile, after: previous, &cluster)
    }

    private mutating func decide(_ attempt: inout Attempt, _ round: inout Round) {
        let known = attempt.isTypical ? round.failures[attempt.search.needs] : nil
        let effort: Int = round.effort
        // The order of the namespaces must not depend on `sharesResults`.
        defer { if known != nil { round.effort = effort + 50 } }
        if sharesResults, let (message, awaitsRoom) = known {
            return explain(attempt.pod, .unschedulable, message, awaitsRoom: awaitsRoom, &round)
        }
        let verdict: Filter? = attempt.answer?.filter
        if let verdict { attempt.search.extraFilters.append(verdict) }
        let preferred: Int? = cluster.index(of: attempt.nominated).flatMap {
            attempt.search.refusal($0, cluster) == nil ? $0 : nil
        }
        let nodes: [Int] =
            preferred.map { [$0] } ?? attempt.search.feasibleNodes(&cluster, cursor: &cursor)
        if let failure: String = attempt.devices?.selectorFailure {
            park(attempt.pod, awaitsRoom: true, round)
            return explain(attempt.pod, .error, failure, &round)
        }
        if !nodes.isEmpty, verdict == nil, attempt.chain.ranksNodes {
            let offered: [Object] = nodes.compactMap {
                round.view.object(.node, "", cluster.nodes[$0].name)
            }
            if let preferred { hold(preferred, attempt, &round) }
            return extenders.ask(attempt.chain, .rank(offered), about: attempt.pod, &round.plan)
        }
        var bonus: [String: Int] = attempt.answer?.scores ?? [:]
        if let devices = attempt.devices,
            let weight: Int = attempt.search.profile.weights[.dynamicResources]
        {
            bonus.merge(devices.scores(of: nodes, cluster).mapValues { $0 * weight }) { $0 + $1 }
        }
        if let node = attempt.search.best(of: nodes, bonus: bonus, &cluster) {
            return place(attempt, on: node, &round)
        }
        round.effort += 2 * cluster.nodeCount
        let diagnosis = Diagnosis(&attempt.search, &cluster)
        if verdict != nil { attempt.search.extraFilters.removeLast() }
        if attempt.devices?.removeObstacle(&round) == true {
            written.append((attempt.reference, nil))
            return explain(attempt.pod, .unschedulable, diagnosis.message, &round)
        }
        guard let message: String = preempt(&attempt, diagnosis, &round) else { return }
        // Devices and volumes that this plan takes are free again if its commit fails.
        let awaitsRoom: Bool =
            !diagnosis.contested.isEmpty || (!attempt.isTypical && round.hasPromises)
        if attempt.isTypical { round.failures[attempt.search.needs] = (message, awaitsRoom) }
        // An extender can change its mind without any change in the cluster.
        if attempt.answer != nil { backOff(attempt.reference, now: round.steadyNow) }
        explain(attempt.pod, .unschedulable, message, awaitsRoom: awaitsRoom, &round)
    }

    private mutating func place(_ attempt: Attempt, on node: Int, _ round: inout Round) {
        let name: String = cluster.nodes[node].name
        for claim in attempt.volumes.claims { round.plan.require(claim) }
        let writes: Int = round.plan.writes.count
        let devices: PodDevices.Progress? = attempt.devices?.reserve(on: node, cluster, &round)
        if round.plan.writes.count > writes { written.append((attempt.reference, nil)) }
        if case .failed(let message)? = devices {
            backOff(attempt.reference, now: round.steadyNow)
            explain(attempt.pod, .error, message, &round)
        } else if case .recorded? = devices {
            hold(node, attempt, &round)
        } else if let claim: String = attempt.volumes.awaited {
            for (old, new) in attempt.volumes.reservations(on: cluster.nodes[node])
            where old.json != new {
                round.plan.update(old, to: new)
                round.taken.formUnion(([old] + attempt.volumes.claims).map { ObjectReference($0) })
                written.append((attempt.reference, nil))
            }
            hold(node, attempt, &round)
            let message: String = "Waiting for persistentvolumeclaim \"\(claim)\" to be bound"
            explain(attempt.pod, .volumes, message, node: name, &round)
        } else if case .waiting(let claim, let limit)? = devices {
            hold(node, attempt, &round)
            let message: String = "Waiting for the devices of resourceclaim \"\(claim)\""
            explain(attempt.pod, .devices, message, node: name, &round)
            if let limit { pending.delay(attempt.reference, until: limit) }
        } else if attempt.chain.binds {
            hold(node, attempt, &round)
            extenders.binding[attempt.reference] = name
            round.outcome = .scheduled
            extenders.ask(attempt.chain, .bind(name), about: attempt.pod, &round.plan)
        } else {
            assume(attempt.reference, attempt.search.needs.footprint, on: node, &round)
            round.bind(attempt.pod, to: name)
            round.outcome = .scheduled
            written.append((attempt.reference, nil))
        }
    }

    /// Returns the pod's message if no room is being made for it.
    private mutating func preempt(
        _ attempt: inout Attempt, _ diagnosis: Diagnosis, _ round: inout Round
    ) -> String? {
        guard let plugin = attempt.search.profile.preemption else { return diagnosis.message }
        guard attempt.search.needs.rules.preempts else {
            return diagnosis.message + " preemption: not eligible due to preemptionPolicy=Never."
        }
        let priority: Int64 = attempt.search.needs.footprint.priority
        let waiting: String = diagnosis.message + " preemption: waiting for pods to terminate."
        if let node = cluster.index(of: attempt.nominated), diagnosis.contested.contains(node),
            round.occupants(of: attempt.nominated).contains(where: {
                $0.footprint.priority < priority && $0.pod.isPreempted
            })
        {
            hold(node, attempt, &round)
            explain(attempt.pod, .unschedulable, waiting, node: attempt.nominated, &round)
            return nil
        }
        let approved: [String: [String]]? = attempt.answer?.victims
        let candidates: [DefaultPreemption.Candidate] = plugin.candidates(
            among: diagnosis.contested, approved: approved, &attempt.search, &cluster, &round)
        guard let best = candidates.min(by: { $0.cost < $1.cost }) else {
            return diagnosis.messageWithoutVictims
        }
        if approved == nil, attempt.chain.reviewsVictims {
            let byNode = Dictionary(
                uniqueKeysWithValues: candidates.map { (cluster.nodes[$0.node].name, $0) })
            let question: ExtenderChain.Question = .preempt(byNode, after: attempt.answer)
            extenders.ask(attempt.chain, question, about: attempt.pod, &round.plan)
            return nil
        }
        for victim in best.victims where !round.isLeaving(victim.pod) {
            round.evict(victim.pod, for: attempt.pod)
            written.append((attempt.reference, nil))
        }
        hold(best.node, attempt, &round)
        explain(attempt.pod, .unschedulable, waiting, node: cluster.nodes[best.node].name, &round)
        return nil
    }

    private mutating func hold(_ node: Int, _ attempt: Attempt, _ round: inout Round) {
        assume(attempt.reference, attempt.search.needs.footprint.nominated, on: node, &round)
    }

    private mutating func explain(
        _ pod: Object, _ reason: WaitReason, _ message: String, node: String = "",
        awaitsRoom: Bool = true, _ round: inout Round
    ) {
        if reason != .gated, reason != .error { park(pod, awaitsRoom: awaitsRoom, round) }
        if round.explain(pod, reason, message, node: node) {
            written.append((ObjectReference(pod), message))
        }
    }

    /// `awaitsRoom` is false if no other pod's leaving can help.
    private mutating func park(_ pod: Object, awaitsRoom: Bool, _ round: Round) {
        let reference = ObjectReference(pod)
        var triggers: [PendingPods.Trigger] = awaitsRoom ? [.room] : []
        if pod.claimsDevices
            || pending.entries[reference].map({ usesDeviceClasses($0.needs) }) == true
        {
            triggers.append(.devices)
            for name in DeviceClaims.uses(of: pod).compactMap(\.claim)
                + [ExtendedClaim.name(for: pod)]
            {
                triggers.append(.claim(.init(.resourceClaim, namespace: pod.namespace, name: name)))
            }
        }
        pending.park(reference, until: triggers, now: round.steadyNow)
    }
}

extension Object {
    fileprivate var isPreempted: Bool {
        isBeingDeleted
            && CoreV1.Pod(self).status.conditions.contains { $0.reason == "PreemptionByScheduler" }
    }
}
