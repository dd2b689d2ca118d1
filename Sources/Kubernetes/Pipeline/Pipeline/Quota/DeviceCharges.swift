import Basics
import Documents
import Kinds
public import Objects
import PodRules
import Views

/// Counts claimed devices as the extended resources that their classes stand for, so that a
/// ResourceClaim does not get around a quota on `requests.example.com/gpu`.
public struct DeviceCharges: Sendable {
    /// Each class's `extendedResourceName`.
    private var resources: [String: String] = [:]
    /// By the name of a claim for extended resources: what its pod already counts for.
    private var prepaid: [String: ResourceList] = [:]

    public init() {}

    /// `claims` are those of one namespace, and `pod` finds a pod of it by name.
    public init(classes: [Object], claims: [Object], pod: (String) -> Object?) {
        for one in classes {
            resources[one.name] = ResourceV1.DeviceClass(one).spec.extendedResourceName
        }
        func age(_ claim: Object) -> (Int64, String) {
            (claim.creationTimestamp?.seconds ?? .max, claim.name)
        }
        // Anybody can annotate a claim, so a pod pays for only one.
        var paying: Set<String> = []
        for claim in claims.filter(Self.isForPod).sorted(by: { age($0) < age($1) }) {
            guard let owner = claim.controllerOwner, let pod: Object = pod(owner.name),
                pod.hasUID(owner.uid),
                DeviceClaims.extendedClaim(of: pod) ?? claim.name == claim.name,
                paying.insert(pod.uid).inserted
            else { continue }
            prepaid[claim.name] = QuotaUsage.of(pod)
        }
    }

    /// Whether claims can count for a quota's resource, besides pods.
    static func concerns(_ name: String) -> Bool {
        name.hasPrefix("requests.") && name.contains("/")
    }

    static func isForPod(_ claim: Object) -> Bool {
        claim.annotation(DeviceClaims.extendedAnnotation) == "true"
    }

    /// Adds to a claim's usage by device class.
    func add(_ claim: Object, to usage: inout ResourceList) {
        var amounts: ResourceList = [:]
        for (name, count) in usage where name.hasSuffix(QuotaUsage.deviceSuffix) {
            let deviceClass = String(name.dropLast(QuotaUsage.deviceSuffix.count))
            amounts["requests.deviceclass.resource.kubernetes.io/" + deviceClass] = count
            if let own = resources[deviceClass] {
                amounts["requests." + own, default: .zero] += count
            }
        }
        for (name, count) in amounts {
            usage[name] = max(.zero, count - (prepaid[claim.name]?[name] ?? .zero))
        }
    }
}
