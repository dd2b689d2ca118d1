import ClusterView
import Documents
import Objects
import PodRules
import Views

/// How a pod affects the placement of other pods. The replicas of a template have equal values.
///
/// `FootprintCache.inputs` and a plan's `OutsidePods.excerpt` must list every field of the pod that
/// is read here.
final class Footprint: Sendable, Hashable {
    enum Presence: Sendable { case running, terminating, nominated }

    struct HostPort: Sendable, Hashable {
        var address: String
        var transport: String
        var port: Int64

        var onAllAddresses: HostPort {
            HostPort(address: "0.0.0.0", transport: transport, port: port)
        }
    }

    private static let scoringDefaults: ResourceList = [
        "cpu": Quantity(milli: 100), "memory": Quantity(200 << 20),
    ]

    let namespace: String
    let labels: [String: String]
    let ownerUID: String?
    let priority: Int64
    let requests: Resources
    /// With a default for containers that request nothing, so that they spread too.
    let scored: Resources
    let hostPorts: [HostPort]
    let terms: [AffinityTerm]
    let claims: [String]
    let presence: Presence
    private let digest: Int

    init(_ object: Object) {
        let pod = CoreV1.Pod(object)
        namespace = object.namespace
        labels = object.labels
        ownerUID = object.controllerOwner?.uid
        priority = pod.spec.priority ?? 0
        let held = PodResources(heldBy: pod)
        requests = Resources(amounts: held.total(.requests))
        scored = Resources(amounts: held.total(.requests, defaults: Self.scoringDefaults))
        let sidecars = pod.spec.initContainers.filter { $0.restartPolicy == "Always" }
        let ports: [CoreV1.ContainerPort] = (pod.spec.containers + sidecars).flatMap(\.ports)
        hostPorts = ports.filter { $0.hostPort > 0 }.map {
            HostPort(
                address: $0.hostIP.isEmpty ? "0.0.0.0" : $0.hostIP,
                transport: $0.protocol.isEmpty ? "TCP" : $0.protocol, port: $0.hostPort)
        }
        let isAffordable: Bool =
            pod.spec.affinity.exists && PlacementSize(podSpec: object.spec).affinityExcess == nil
        terms = isAffordable ? AffinityTerm.all(in: pod.spec.affinity, namespace: namespace) : []
        claims = VolumeRules.claims(of: object).map(\.name)
        presence = object.isBeingDeleted ? .terminating : .running
        var hasher = Hasher()
        hasher.combine(namespace)
        hasher.combine(labels)
        hasher.combine(ownerUID)
        hasher.combine(priority)
        hasher.combine(requests)
        hasher.combine(hostPorts)
        hasher.combine(terms)
        hasher.combine(claims)
        digest = hasher.finalize()
    }

    private init(_ other: Footprint, presence: Presence) {
        (namespace, labels, ownerUID) = (other.namespace, other.labels, other.ownerUID)
        (priority, requests, scored) = (other.priority, other.requests, other.scored)
        (hostPorts, terms, claims) = (other.hostPorts, other.terms, other.claims)
        digest = other.digest
        self.presence = presence
    }

    var nominated: Footprint { Footprint(self, presence: .nominated) }

    /// Whether both pods take the same from a node.
    func weighs(like other: Footprint) -> Bool {
        requests == other.requests && scored == other.scored && hostPorts == other.hostPorts
    }

    static func == (left: Footprint, right: Footprint) -> Bool {
        if left === right { return true }
        guard left.digest == right.digest, left.presence == right.presence,
            left.namespace == right.namespace, left.labels == right.labels,
            left.ownerUID == right.ownerUID, left.priority == right.priority,
            left.terms == right.terms, left.claims == right.claims
        else { return false }
        return left.weighs(like: right)
    }

    func hash(into hasher: inout Hasher) { hasher.combine(digest) }
}
