public import Documents
public import Objects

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
        pod.status.path("extendedResourceClaimStatus", "resourceClaimName")?.stringValue
    }

    /// Which container gets which request of that claim, for which resource.
    public static func extendedRequests(of pod: Object) -> [JSON] {
        pod.status.path("extendedResourceClaimStatus", "requestMappings")?.elements ?? []
    }

    /// The extended resources that the pod gets through that claim, and not from its node.
    public static func claimedResources(of pod: Object) -> Set<String> {
        Set(extendedRequests(of: pod).compactMap { $0["resourceName"]?.stringValue })
    }

    /// The pod's claims, without those that its status shows to be unnecessary.
    public static func uses(of pod: Object) -> [Use] {
        guard let entries: [JSON] = pod.spec["resourceClaims"]?.arrayValue else { return [] }
        let statuses: [JSON?: [JSON]] = Dictionary(
            grouping: pod.status["resourceClaimStatuses"]?.elements ?? []
        ) { $0["name"] }
        return entries.compactMap { entry -> Use? in
            let template: String? = entry["resourceClaimTemplateName"]?.stringValue
            let source: JSON? = template == nil ? entry : statuses[entry["name"]]?.first
            let claim: String? = source?["resourceClaimName"]?.stringValue
            if source != nil, claim == nil { return nil }
            return Use(name: entry["name"]?.stringValue ?? "", claim: claim, template: template)
        }
    }

    /// The claim's `status.reservedFor`.
    public static func consumers(of claim: Object) -> [JSON] {
        claim.status["reservedFor"]?.elements ?? []
    }

    /// Whether the pod is among the claim's consumers.
    public static func isReserved(_ claim: Object, for pod: Object) -> Bool {
        consumers(of: claim).contains { $0["uid"] == .string(pod.uid) }
    }

    /// The devices that are allocated to the claim.
    public static func results(of claim: Object) -> [JSON] {
        claim.status.path("allocation", "devices", "results")?.elements ?? []
    }

    /// `DRIVER/POOL` of an allocation result.
    public static func pool(of result: JSON) -> String {
        "\(result["driver"]?.stringValue ?? "")/\(result["pool"]?.stringValue ?? "")"
    }

    /// `DRIVER/POOL/DEVICE` of an allocation result.
    public static func device(of result: JSON) -> String {
        "\(pool(of: result))/\(result["device"]?.stringValue ?? "")"
    }

    /// The claim with the pod as a consumer.
    public static func reserving(_ claim: Object, for pod: Object) -> Object {
        guard !isReserved(claim, for: pod) else { return claim }
        var changed: Object = claim
        let consumer: JSON = [
            "resource": "pods", "name": .string(pod.name), "uid": .string(pod.uid),
        ]
        changed.status["reservedFor"] = .array(consumers(of: claim) + [consumer])
        return changed
    }

    /// The claim without devices and consumers.
    public static func deallocating(_ claim: Object) -> Object {
        var changed: Object = claim
        changed.status = [:]
        return changed
    }
}
