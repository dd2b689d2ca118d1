import ClusterView
import Documents
import Objects
import PodRules
import Views

/// Gives the replicas of a controller one shared `Footprint`, without computing it for each.
struct FootprintCache: Sendable {
    private static let ownersMax: Int = 512
    /// Replicas differ while they start and stop.
    private static let variantsMax: Int = 4

    private var byOwner: [String: [(inputs: [JSON], footprint: Footprint)]] = [:]

    mutating func footprint(of pod: Object) -> Footprint {
        let owner: String = pod.controllerOwner?.uid ?? ""
        let inputs: [JSON] = Self.inputs(pod)
        let known = byOwner[owner] ?? []
        for variant in known where variant.inputs == inputs { return variant.footprint }
        let made = Footprint(pod)
        let shared: Footprint = known.first { $0.footprint == made }?.footprint ?? made
        if byOwner.count >= Self.ownersMax { byOwner = [:] }
        byOwner[owner] = [(inputs, shared)] + Array(known.prefix(Self.variantsMax - 1))
        return shared
    }

    /// Frees what is kept for a deleted pod's controller, unless one of its footprints is in use.
    mutating func forget(_ pod: Object, unless isUsed: (Footprint) -> Bool) {
        let owner: String = pod.controllerOwner?.uid ?? ""
        if byOwner[owner]?.contains(where: { isUsed($0.footprint) }) == false {
            byOwner[owner] = nil
        }
    }

    /// Everything that `Footprint` reads, apart from the controller. Each list follows its length.
    private static func inputs(_ pod: Object) -> [JSON] {
        let (spec, status): (JSON, JSON) = (pod.spec, pod.status)
        var inputs: [JSON] = []
        inputs.reserveCapacity(24)
        func add(_ value: JSON?) { inputs.append(value ?? .null) }
        func add(each list: JSON?, _ keys: [String]) {
            let elements: [JSON] = list?.elements ?? []
            add(.integer(Int64(elements.count)))
            for element in elements { for key in keys { add(element[key]) } }
        }
        add(each: status["containerStatuses"], ["name", "resources", "allocatedResources"])
        add(each: status["initContainerStatuses"], ["name", "resources", "allocatedResources"])
        add(.bool(pod.isBeingDeleted))
        add(.bool(CoreV1.Pod(pod).status.hasInfeasibleResize))
        if spec["resources"] != nil {
            for key in ["resources", "allocatedResources"] { add(status[key]) }
        }
        add(.string(pod.namespace))
        add(pod.metadata["labels"])
        for key in ["priority", "resources", "overhead"] { add(spec[key]) }
        for key in ["podAffinity", "podAntiAffinity"] { add(spec["affinity"]?[key]) }
        add(each: spec["containers"], ["name", "resources", "ports"])
        add(each: spec["initContainers"], ["name", "resources", "ports", "restartPolicy"])
        for claim in VolumeRules.claims(of: pod) { add(.string(claim.name)) }
        return inputs
    }
}
