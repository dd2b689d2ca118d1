public import Documents
public import Objects
public import Views

/// How pods and ResourceClaims relate. The controllers, the scheduler and the nodes must agree.
public enum DeviceClaims {
    /// An entry of a pod's `spec.resourceClaims`.
    public struct Use: Sendable, Hashable {
        /// The name by which the pod's containers refer to it.
        public let name: String
        /// The ResourceClaim. Nil until it has been made from the template.
        public let claim: String?
        public let template: String?
    }

    /// Keeps a claim for as long as it is allocated.
    public static let finalizer: String = "resource.kubernetes.io/delete-protection"
    public static let consumersMax: Int = 256
    /// Marks the claim that the scheduler has made for a pod's extended resources.
    public static let extendedAnnotation: String = "resource.kubernetes.io/extended-resource-claim"

    /// The name of the claim for the pod's extended resources, if the scheduler has made one.
    public static func extendedClaim(of pod: Object) -> String? {
        CoreV1.Pod(pod).status.extendedResourceClaimStatus.resourceClaimName.ifPresent
    }

    /// Which container gets which request of that claim, for which resource.
    public static func extendedRequests(of pod: Object) -> [JSON] {
        CoreV1.Pod(pod).status.extendedResourceClaimStatus.requestMappings.map(\.json)
    }

    /// The extended resources that the pod gets through that claim, and not from its node.
    public static func claimedResources(of pod: Object) -> Set<String> {
        Set(CoreV1.Pod(pod).status.extendedResourceClaimStatus.requestMappings.map(\.resourceName))
    }

    /// The pod's claims, without those that its status shows to be unnecessary.
    public static func uses(of pod: Object) -> [Use] {
        let entries = CoreV1.Pod(pod).spec.resourceClaims
        guard !entries.isEmpty else { return [] }
        let statuses = Dictionary(
            grouping: CoreV1.Pod(pod).status.resourceClaimStatuses, by: \.name)
        return entries.compactMap { entry -> Use? in
            guard let template = entry.resourceClaimTemplateName else {
                return entry.resourceClaimName.map {
                    Use(name: entry.name, claim: $0, template: nil)
                }
            }
            let status = statuses[entry.name]?.first
            if let status, status.resourceClaimName == nil { return nil }
            return Use(name: entry.name, claim: status?.resourceClaimName, template: template)
        }
    }

    /// The claim's `status.reservedFor`.
    public static func consumers(of claim: Object) -> [ResourceV1.ResourceClaimConsumerReference] {
        ResourceV1.ResourceClaim(claim).status.reservedFor
    }

    /// The claim's `status.allocation`, which exists only while it is allocated.
    public static func allocation(of claim: Object) -> ResourceV1.AllocationResult {
        ResourceV1.ResourceClaim(claim).status.allocation
    }

    /// Whether the pod is among the claim's consumers.
    public static func isReserved(_ claim: Object, for pod: Object) -> Bool {
        consumers(of: claim).contains { pod.hasUID($0.uid) }
    }

    /// The devices that are allocated to the claim.
    public static func results(of claim: Object) -> [JSON] {
        allocation(of: claim).devices.results.map(\.json)
    }

    /// `DRIVER/POOL` of an allocation result.
    public static func pool(of result: JSON) -> String {
        let result = ResourceV1.DeviceRequestAllocationResult(result)
        return "\(result.driver)/\(result.pool)"
    }

    /// `DRIVER/POOL/DEVICE` of an allocation result.
    public static func device(of result: JSON) -> String {
        "\(pool(of: result))/\(ResourceV1.DeviceRequestAllocationResult(result).device)"
    }

    /// The claim with the pod as a consumer.
    public static func reserving(_ claim: Object, for pod: Object) -> Object {
        guard !isReserved(claim, for: pod) else { return claim }
        var changed: Object = claim
        let consumer: JSON = [
            "resource": "pods", "name": .string(pod.name), "uid": .string(pod.uid),
        ]
        changed.status["reservedFor"] = .array(consumers(of: claim).map(\.json) + [consumer])
        return changed
    }

    /// The claim without devices and consumers.
    public static func deallocating(_ claim: Object) -> Object {
        var changed: Object = claim
        changed.status = [:]
        return changed
    }
}
