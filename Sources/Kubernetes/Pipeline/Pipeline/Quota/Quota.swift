public import Basics
public import Documents
import Kinds
public import Objects
import PodRules
import Views

/// A ResourceQuota's limits and usage. Admission and the quota controller share these rules.
public struct Quota: Sendable {
    let object: Object
    let hard: ResourceList
    var used: ResourceList
    /// Needed only for the usage of ResourceClaims, and only if `limitsExtendedResources`.
    public var devices: DeviceCharges = DeviceCharges()
    private let scopes: [CoreV1.ScopedResourceSelectorRequirement]

    public init(_ object: Object) {
        let quota = CoreV1.ResourceQuota(object)
        self.object = object
        hard = quantities(quota.spec.hard)
        used = quantities(quota.status.used)
        var scopes = quota.spec.scopeSelector.matchExpressions
        for name in quota.spec.scopes {
            var scope = CoreV1.ScopedResourceSelectorRequirement()
            scope.scopeName = name
            scope.operator = "Exists"
            scopes.append(scope)
        }
        self.scopes = scopes
    }

    /// The kinds whose objects count against this quota, in the order for `recount`.
    public var kinds: [ResourceKind] {
        var kinds = Set(hard.keys.compactMap(QuotaUsage.kind(using:)))
        let hasClaims: Bool = kinds.remove(.resourceClaim) != nil || limitsExtendedResources
        return Array(kinds) + (hasClaims ? [.resourceClaim] : [])
    }

    /// Whether a limit counts both pods and the devices of ResourceClaims.
    public var limitsExtendedResources: Bool { hard.keys.contains(where: DeviceCharges.concerns) }

    /// The ResourceQuota with its current status.
    public var json: JSON {
        var quota = CoreV1.ResourceQuota(object)
        var list = JSONObject()
        for name in hard.keys.sorted() { list[name] = used[name].map { .string($0.canonical) } }
        quota.status.hard = quota.spec.hard
        quota.status.used = list
        return quota.json
    }

    /// Computes the usage of one kind from all its objects in the namespace.
    /// ResourceClaims add to what pods use of extended resources, so count pods just before.
    /// Given the time, it releases overdue pods and returns when the next one is overdue.
    @discardableResult
    public mutating func recount(
        _ kind: ResourceKind, _ objects: some Sequence<Object>, now: WallTime? = nil
    ) -> WallTime? {
        for name in hard.keys where QuotaUsage.kind(using: name) == kind { used[name] = .zero }
        var next: WallTime?
        for object in objects {
            var charge: ResourceList = usage(of: object)
            if let now, let release: WallTime = Self.releaseTime(of: object) {
                if release <= now {
                    charge = charge.filter { $0.key == "count/pods" }
                } else {
                    next = min(next ?? release, release)
                }
            }
            used.merge(charge) { $0 + $1 }
        }
        return next
    }

    /// When a deleted pod is overdue: one more grace period after its deletion time. A lost node
    /// never removes its pods, and their usage would block their replacements.
    public static func releaseTime(of object: Object?) -> WallTime? {
        guard let object, object.kind == .pod else { return nil }
        return object.deletionTimestamp?.adding(seconds: object.deletionGracePeriodSeconds ?? 0)
    }

    /// What an object uses of the limited resources.
    public func usage(of object: Object?) -> [String: Quantity] {
        guard let object, selects(object) else { return [:] }
        var usage: ResourceList = QuotaUsage.of(object)
        if object.kind == .resourceClaim { devices.add(object, to: &usage) }
        return usage.filter { hard[$0.key] != nil }
    }

    func selects(_ object: Object) -> Bool { scopes.allSatisfy { Self.matches($0, object) } }

    private static func matches(
        _ scope: CoreV1.ScopedResourceSelectorRequirement, _ object: Object
    ) -> Bool {
        if object.kind == .persistentVolumeClaim, scope.scopeName == "VolumeAttributesClass" {
            let claim = CoreV1.PersistentVolumeClaim(object)
            let names: [String] = claim.attributesClassNames
            return (names.isEmpty ? [""] : names).contains { matches(scope, className: $0) }
        }
        guard object.kind == .pod else { return false }
        let spec: CoreV1.PodSpec = CoreV1.Pod(object).spec
        switch scope.scopeName {
        case "Terminating": return spec.activeDeadlineSeconds != nil
        case "NotTerminating": return spec.activeDeadlineSeconds == nil
        case "BestEffort": return QOSClass.assigned(to: object.json) == "BestEffort"
        case "NotBestEffort": return QOSClass.assigned(to: object.json) != "BestEffort"
        case "PriorityClass": return matches(scope, className: spec.priorityClassName)
        case "CrossNamespacePodAffinity":
            return crossesNamespaces(spec.affinity.podAffinity)
                || crossesNamespaces(CoreV1.PodAffinity(spec.affinity.podAntiAffinity.json))
        default: return false
        }
    }

    private static func matches(
        _ scope: CoreV1.ScopedResourceSelectorRequirement, className: String
    ) -> Bool {
        switch scope.operator {
        case "In": scope.values.contains(className)
        case "NotIn": !scope.values.contains(className)
        case "DoesNotExist": className.isEmpty
        default: !className.isEmpty
        }
    }

    private static func crossesNamespaces(_ affinity: CoreV1.PodAffinity) -> Bool {
        var terms = affinity.requiredDuringSchedulingIgnoredDuringExecution
        terms += affinity.preferredDuringSchedulingIgnoredDuringExecution.map(\.podAffinityTerm)
        return terms.contains { !$0.namespaces.isEmpty || $0.namespaceSelector.exists }
    }
}
