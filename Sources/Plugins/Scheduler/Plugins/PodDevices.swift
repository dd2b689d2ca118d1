import Basics
import Documents
import Kinds
import Objects
import PodRules
import Reconciling
import Views

/// The DynamicResources plugin for the ResourceClaims of one pod, during one attempt.
///
/// The claims are allocated and reserved in one commit, and the pod is bound in a later one, so a
/// rejected write never leaves a pod on a node without its devices.
final class PodDevices: Sendable {
    /// How long devices may take to meet their binding conditions.
    static let bindingSeconds: Int64 = 600
    /// Budgets for the search, in units of CEL's cost.
    private static let nodeCostMax: UInt64 = 1_000_000
    private static let attemptCostMax: UInt64 = 5_000_000

    enum Progress {
        case ready
        /// With the time at which the wait is given up, if there is one.
        case waiting(claim: String, until: WallTime?)
        /// The plan writes the pod's status, which brings the pod back to the queue.
        case recorded
        case failed(String)
    }

    private struct Findings {
        var byNode: [Int: Result<[DeviceAllocator.Choice], Refusal>] = [:]
        /// Allocated claims that kept the pod from a node which would otherwise take it.
        var obstacles: Set<String> = []
        var cost: UInt64 = 0
        var stockSize: Int = 0
        var selectorFailure: String?
        /// By the classes that a node needs.
        var drafts: [[String: String]: ExtendedClaim] = [:]
    }

    let claims: [Object]
    private let pod: Object
    private let resources: Resources
    /// The stored claim for extended resources. It is also in `claims`.
    private let extended: Object?
    private let view: ClusterView
    private let selectors: SelectorCache
    private let promised: [JSON]
    private let requests: [DeviceRequest]
    private let reach: [(claim: String, nodes: NodeAffinity)]
    private let findings: Locked<Findings> = Locked(Findings())

    /// Throws if no node can take the pod.
    init(_ pod: Object, requesting resources: Resources, _ selectors: SelectorCache, _ round: Round)
        throws(Refusal)
    {
        self.selectors = selectors
        var named: [Object] = []
        for use in DeviceClaims.uses(of: pod) {
            named.append(
                try Self.claim(
                    use.claim, for: use.name, isOwn: use.template != nil, pod, round.view))
        }
        let name: String = ExtendedClaim.name(for: pod)
        let isMade: Bool = round.view.object(.resourceClaim, pod.namespace, name) != nil
        extended = isMade ? try Self.claim(name, for: name, isOwn: true, pod, round.view) : nil
        if let extended { named.append(extended) }
        var claims: [Object] = []
        var requests: [DeviceRequest] = []
        for claim in named {
            if claims.contains(where: { $0.name == claim.name }) { continue }
            claims.append(claim)
            let listed = ResourceV1.ResourceClaim(claim).spec.devices.requests.map(\.json)
            guard max(claims.count, requests.count + listed.count) <= DeviceAllocator.devicesMax
            else { throw .final("the pod has over \(DeviceAllocator.devicesMax) device requests") }
            for request in listed where !DeviceClaims.allocation(of: claim).exists {
                requests.append(try DeviceRequest(request, of: claim, selectors, round.view))
            }
        }
        (self.pod, self.claims, self.requests) = (pod, claims, requests)
        (view, promised, self.resources) = (round.view, round.allocated, resources)
        reach = claims.map {
            ($0.name, NodeAffinity(selector: DeviceClaims.allocation(of: $0).nodeSelector.json))
        }
    }

    private static func claim(
        _ name: String?, for entry: String, isOwn: Bool, _ pod: Object, _ view: ClusterView
    ) throws(Refusal) -> Object {
        guard let name else {
            throw .final("the resourceclaim for \"\(entry)\" is not created yet")
        }
        let subject: String = "resourceclaim \"\(name)\""
        guard let claim: Object = view.object(.resourceClaim, pod.namespace, name) else {
            throw .final(subject + " not found")
        }
        if claim.isBeingDeleted { throw .final(subject + " is being deleted") }
        if isOwn, claim.controllerOwner?.uid != pod.uid {
            throw .final(subject + " was not created for this pod")
        }
        if DeviceClaims.consumers(of: claim).count >= DeviceClaims.consumersMax,
            !DeviceClaims.isReserved(claim, for: pod)
        {
            throw .final(subject + " is in use by too many pods")
        }
        return claim
    }

    /// The work so far, in the units of `Round.effort`.
    var effort: Int {
        let (cost, stockSize) = findings.withLock { ($0.cost, $0.stockSize) }
        let bytes: Int = requests.reduce(0) { $0 + $1.selectorBytes }
        return Int(Int32(clamping: cost)) + 10 * (stockSize + bytes)
    }

    /// A selector that fails on one node keeps the pod from all, so that the mistake is noticed.
    var selectorFailure: String? { findings.withLock { $0.selectorFailure } }

    // MARK: Filtering and scoring

    /// For a profile without this plugin, in which a DeviceClass cannot stand for a resource.
    static func shortage(_ needs: PodNeeds, on index: Int, _ cluster: ClusterState) -> Refusal? {
        cluster.deviceClasses.needed(for: needs.footprint.requests, on: cluster.nodes[index])
            .keys.min().map { .final("Insufficient \($0)") }
    }

    private func draft(_ index: Int, _ cluster: ClusterState) -> ExtendedClaim {
        let classes = cluster.deviceClasses.needed(for: resources, on: cluster.nodes[index])
        if let known = findings.withLock({ $0.drafts[classes] }) { return known }
        let made = ExtendedClaim(pod, classes: classes)
        findings.withLock { $0.drafts[classes] = made }
        return made
    }

    func refusal(_ index: Int, _ cluster: ClusterState) -> Refusal? {
        if let extended, !draft(index, cluster).isMet(by: extended) {
            findings.withLock { _ = $0.obstacles.insert(extended.name) }
            return .final("node(s) need another claim for the extended resources")
        }
        if let far = reach.first(where: { !cluster.nodes[index].matches($0.nodes) }) {
            findings.withLock { _ = $0.obstacles.insert(far.claim) }
            return .final("resourceclaim not available on the node")
        }
        guard case .failure(let refusal) = search(index, cluster) else { return nil }
        return refusal
    }

    private func search(_ index: Int, _ cluster: ClusterState)
        -> Result<[DeviceAllocator.Choice], Refusal>
    {
        let (known, spent) = findings.withLock { ($0.byNode[index], $0.cost) }
        if let known { return known }
        var requests: [DeviceRequest] = requests
        if extended == nil, case let draft = draft(index, cluster), !draft.requests.isEmpty {
            guard draft.requests.count <= 32 else {
                return .failure(.final("the pod has over 32 requests for extended resources"))
            }
            let claim: Object = draft.object
            for request in draft.requests {
                do {
                    requests.append(try DeviceRequest(request, of: claim, selectors, view))
                } catch {
                    return .failure(error)
                }
            }
        }
        if requests.isEmpty { return .success([]) }
        let stock = DeviceStock(on: cluster.nodes[index], view, promised: promised)
        var allocator = DeviceAllocator(
            requests, stock,
            budget: min(Self.nodeCostMax, Self.attemptCostMax.saturatingSubtract(spent)))
        var result: Result<[DeviceAllocator.Choice], Refusal> = .failure(
            .final("cannot allocate all claims"))
        do {
            if let choices = try allocator.allocate() { result = .success(choices) }
        } catch {
            result = .failure(error)
        }
        findings.withLock { [result, cost = allocator.cost, failure = allocator.selectorFailure] in
            $0.selectorFailure = $0.selectorFailure ?? failure
            $0.byNode[index] = result
            $0.stockSize += stock.size
            $0.cost = $0.cost.saturatingAdd(cost)
        }
        return result
    }

    /// By node name: more for nodes that meet requests with their earlier alternatives.
    func scores(of nodes: [Int], _ cluster: ClusterState) -> [String: Int] {
        guard requests.contains(where: { $0.options.count > 1 }) else { return [:] }
        let ranks: [Int] = nodes.map { node in
            var byOption: [[String]: Int] = [:]
            for choice in (try? search(node, cluster).get()) ?? [] {
                byOption[[choice.claim, choice.option.name]] = choice.rank
            }
            return byOption.values.reduce(0, +)
        }
        let worst: Int = ranks.max() ?? 0
        let names: [String] = nodes.map { cluster.nodes[$0].name }
        return Dictionary(uniqueKeysWithValues: zip(names, ranks.map { worst - $0 }.normalized))
    }

    // MARK: Writing

    /// Plans what the claims still lack for the pod to be bound to the node.
    func reserve(on index: Int, _ cluster: ClusterState, _ round: inout Round) -> Progress {
        let choices: [DeviceAllocator.Choice] = (try? search(index, cluster).get()) ?? []
        let draft: ExtendedClaim = draft(index, cluster)
        if extended == nil, draft.status != nil { return create(draft.object, choices, &round) }
        var progress: Progress = .ready
        for claim in claims {
            var changed: Object = DeviceClaims.reserving(claim, for: pod)
            if !DeviceClaims.allocation(of: claim).exists {
                let allocation = DeviceAllocation(
                    claim: claim, choices: choices.filter { $0.claim == claim.name })
                changed.status["allocation"] = allocation.json(
                    node: cluster.nodes[index].name, now: round.now, random: &round.random)
                if !claim.finalizers.contains(DeviceClaims.finalizer) {
                    changed.finalizers.append(DeviceClaims.finalizer)
                }
                round.allocated += DeviceClaims.results(of: changed)
            } else if Self.lacksBindingCondition(claim) {
                let limit: WallTime? = DeviceClaims.allocation(of: claim).allocationTimestamp?
                    .adding(seconds: Self.bindingSeconds)
                let isOver: Bool =
                    Self.hasFailedToBind(claim) || limit.map { $0 <= round.now } == true
                if isOver, mayDeallocate(claim) { changed = DeviceClaims.deallocating(claim) }
                progress = .waiting(claim: claim.name, until: isOver ? nil : limit)
            }
            if changed == claim {
                round.plan.require(claim)
                continue
            }
            round.plan.update(claim, to: changed.json)
            round.taken.insert(ObjectReference(claim))
            progress = .waiting(claim: claim.name, until: nil)
        }
        let shown = CoreV1.Pod(pod).status.extendedResourceClaimStatus.ifPresent
        guard shown?.json != draft.status else { return progress }
        var changed: Object = pod
        changed.status["extendedResourceClaimStatus"] = draft.status
        round.plan.update(pod, to: changed.json)
        return .recorded
    }

    /// A later round allocates the new claim. Until then, this round keeps its devices free.
    private func create(_ claim: Object, _ choices: [DeviceAllocator.Choice], _ round: inout Round)
        -> Progress
    {
        do {
            try round.create(claim, in: pod.namespace)
        } catch {
            return .failed("Cannot create the claim for extended resources: \(error.message)")
        }
        for choice in choices {
            round.allocated.append(DeviceAllocation.result(choice, &round.random))
        }
        return .waiting(claim: claim.name, until: nil)
    }

    /// Frees a claim that keeps the pod from other nodes. Returns whether there was one.
    func removeObstacle(_ round: inout Round) -> Bool {
        let obstacles: Set<String> = findings.withLock { $0.obstacles }
        guard let claim = claims.first(where: { obstacles.contains($0.name) && mayDeallocate($0) })
        else { return false }
        if claim.name == extended?.name, !DeviceClaims.allocation(of: claim).exists {
            round.plan.delete(claim, now: round.now)
        } else {
            round.plan.update(claim, to: DeviceClaims.deallocating(claim).json)
        }
        round.taken.insert(ObjectReference(claim))
        return true
    }

    private func mayDeallocate(_ claim: Object) -> Bool {
        DeviceClaims.consumers(of: claim).allSatisfy { pod.hasUID($0.uid) }
    }

    /// The conditions that a driver has set to true for an allocated device.
    private static func conditions(
        of result: ResourceV1.DeviceRequestAllocationResult, in claim: Object
    ) -> [String] {
        let status = ResourceV1.ResourceClaim(claim).status.devices.first {
            DeviceClaims.device(of: $0.json) == DeviceClaims.device(of: result.json)
                && $0.shareID == result.shareID
        }
        return status?.conditions.filter { $0.status == "True" }.map(\.type) ?? []
    }

    private static func lacksBindingCondition(_ claim: Object) -> Bool {
        hasFailedToBind(claim)
            || DeviceClaims.allocation(of: claim).devices.results.contains { result in
                !result.bindingConditions.allSatisfy(conditions(of: result, in: claim).contains)
            }
    }

    private static func hasFailedToBind(_ claim: Object) -> Bool {
        DeviceClaims.allocation(of: claim).devices.results.contains { result in
            conditions(of: result, in: claim).contains(
                where: result.bindingFailureConditions.contains)
        }
    }
}
