import Basics
import Documents
import Kinds
import Objects
import Views

/// The devices of one resource that a container still lacks.
struct DeviceNeed: Sendable {
    let container: String
    let resource: String
    let count: Int
    /// Those of the pod's init containers that have ended before it starts.
    let spare: [String]

    var key: String { DeviceGrant.key(container: container, resource: resource) }
    var required: [String] { Array(spare.prefix(count)) }
}

/// The devices of device plugins, and the claims of dynamic resource allocation.
extension Holdings {
    // MARK: Device plugins

    /// The extended resources in the pod's limits that no claim provides.
    static func extendedResources(of pod: Object) -> Set<String> {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let names: [String] = (spec.initContainers + spec.containers).flatMap(
            \.resources.limits.keys)
        return Set(names.filter { $0.contains("/") })
            .subtracting(DeviceClaims.claimedResources(of: pod))
    }

    /// Nil once each container has its devices of these resources.
    func nextNeed(of pod: Object, among resources: Set<String>) -> DeviceNeed? {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        var spare: [String: [String]] = [:]
        for (index, container) in (spec.initContainers + spec.containers).enumerated() {
            let ends: Bool =
                index < spec.initContainers.count && container.restartPolicy != "Always"
            for limit in container.resources.limits where resources.contains(limit.key) {
                let need = DeviceNeed(
                    container: container.name, resource: limit.key,
                    count: Int(clamping: Quantity(limit.value)?.value ?? 0),
                    spare: spare[limit.key] ?? [])
                guard need.count > 0 else { continue }
                if ClusterMutant.isOn(.startsWithoutDevice), offers[limit.key] == nil { continue }
                guard let grant = records.grants[pod.uid]?[need.key], grant.bootID == bootID else {
                    return need
                }
                let taken: Set<String> = Set(grant.ids)
                spare[limit.key] =
                    need.spare.filter { !taken.contains($0) } + (ends ? grant.ids : [])
            }
        }
        return nil
    }

    func planGrant(_ need: DeviceNeed, _ job: inout Job) {
        let title: String = "device plugin \(need.resource)"
        guard let offer: DeviceOffer = offers[need.resource] else {
            return job.failure = DriverFailure("\(title) is not registered on this node")
        }
        // After a reboot, a device may be gone or broken.
        if let ids = records.grants[job.pod]?[need.key]?.ids, offer.healthy.isSuperset(of: ids) {
            return job.agenda = [.allocate(resource: need.resource, ids: ids)]
        }
        var free: Set<String> = offer.healthy
        for (pod, grants) in records.grants where !ClusterMutant.isOn(.deviceGivenTwice) {
            for (key, grant) in grants
            where grant.resource == need.resource && (pod != job.pod || key != need.key) {
                free.subtract(grant.ids)
            }
        }
        let missing: Int = need.count - need.required.count
        guard missing <= free.count else {
            return job.failure = DriverFailure(
                "\(title) has \(free.count) healthy devices left; the pod needs \(need.count)")
        }
        let available: [String] = need.required + free.sorted()
        guard offer.hasPreference, missing > 0 else {
            let ids = Array(available.prefix(need.count))
            return job.agenda = [.allocate(resource: need.resource, ids: ids)]
        }
        job.agenda = [
            .preferDevices(
                resource: need.resource, available: available, required: need.required,
                count: need.count)
        ]
    }

    func continueGrant(
        _ need: DeviceNeed, after call: DriverCall, _ answer: DriverAnswer, _ job: inout Job
    ) {
        switch (call, answer) {
        case (.preferDevices(_, let available, let required, _), .preferred(let preferred)):
            var left: Set<String> = Set(available)
            let ids: [String] = (required + preferred + available).filter { left.remove($0) != nil }
            job.agenda = [.allocate(resource: need.resource, ids: Array(ids.prefix(need.count)))]
        case (.allocate(_, let ids), .encoded(let bytes)):
            var grant = DeviceGrant(container: need.container, resource: need.resource, ids: ids)
            (grant.encodedAnswer, grant.bootID) = (bytes, bootID)
            grant.needsPreStart = offers[need.resource]?.needsPreStart ?? true
            job.agenda = [.saveGrant(grant, key: need.key)]
        default: break
        }
    }

    // MARK: Claims

    mutating func doubtEarlierClaims() {
        for (key, claim) in records.claims.values.joined() where claim.bootID.isEmpty {
            guard let limit: Duration = DriverCall.prepareClaim(claim).deadline else { continue }
            doubt(key, .setUp, step: 2, for: limit)
        }
    }

    private func claims(ofOthersThan pod: String) -> [PreparedClaim] {
        records.claims.filter { $0.key != pod }.sorted { $0.key < $1.key }.flatMap(\.value.values)
    }

    /// What an earlier agent has prepared needs no driver.
    func planPreparation(_ wanted: PreparedClaim, _ job: inout Job) {
        if records.claims[job.pod]?[wanted.key]?.bootID == bootID { return }
        // A claim is freed when its pod has ended, which can be before the driver has let go.
        let others: [PreparedClaim] = claims(ofOthersThan: job.pod)
        if let old = others.first(where: {
            $0.namespace == wanted.namespace && $0.name == wanted.name && $0.uid != wanted.uid
        }) {
            job.failure = DriverFailure(
                "old ResourceClaim with same name \(old.name) and different UID \(old.uid) still "
                    + "exists: DRA driver \(old.driver) has not yet released it")
        } else if let holder: PreparedClaim = others.first(where: wanted.conflicts) {
            job.failure = DriverFailure(
                "DRA driver \(wanted.driver) has not yet released the claim \(holder.name)")
        } else if yields(&job, to: .tearDown) {
            return
        } else if let shared = others.first(where: { $0.key == wanted.key && $0.bootID == bootID })
        {
            job.agenda = [.saveClaim(shared, key: wanted.key)]
        } else {
            job.agenda = [.saveClaim(wanted, key: wanted.key), .prepareClaim(wanted)]
        }
    }

    func continuePreparation(_ wanted: PreparedClaim, _ answer: DriverAnswer, _ job: inout Job) {
        guard case .encoded(let bytes) = answer else { return }
        var prepared: PreparedClaim = wanted
        (prepared.encodedAnswer, prepared.bootID) = (bytes, bootID)
        job.agenda = [.saveClaim(prepared, key: wanted.key)]
    }

    /// The driver is called for the last pod that has the claim.
    mutating func planRelease(ofClaim key: String, _ job: inout Job) {
        guard let claim: PreparedClaim = records.claims[job.pod]?[key] else { return }
        if !claims(ofOthersThan: job.pod).contains(where: { $0.key == key }) {
            guard !yields(&job, to: .setUp) else { return }
            // From here on, no other pod may take the claim for prepared.
            records.claims[job.pod]?[key]?.bootID = ""
            job.agenda = [.unprepareClaim(claim)]
        }
        job.agenda.append(.saveClaim(nil, key: key))
    }
}
