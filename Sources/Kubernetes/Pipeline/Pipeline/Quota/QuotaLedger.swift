import Documents
import Kinds
import ObjectCache
import Objects
import PodRules
import Store
import Views

/// The quotas of one namespace, with the charges of one commit.
///
/// `status.used` changes in the same commit as the objects, guarded by the quota's revision, so
/// concurrent writers cannot both take the last unit. The quota controller releases usage.
struct QuotaLedger {
    private let namespace: String
    private let revision: Int64
    private var quotas: [Quota]
    private var charged: Set<Int> = []

    private init(namespace: String, _ list: CachedList) {
        self.namespace = namespace
        revision = list.revision
        quotas = list.objects.compactMap { $0.object }.map { Quota($0) }
    }

    private static func load(
        _ namespace: String, _ session: AdmissionSession
    ) async throws(APIError) -> QuotaLedger {
        if let known = session.ledgers[namespace] { return known }
        let list = try await session.cachedList(.resourceQuota, namespace: namespace)
        var ledger = QuotaLedger(namespace: namespace, list)
        for (old, rest) in session.released[namespace] ?? [] { ledger.release(old, keeping: rest) }
        return ledger
    }

    /// Only before the first charge.
    private mutating func release(_ old: Object, keeping rest: Object?) {
        if old.kind == .resourceQuota, rest == nil { quotas.removeAll { $0.object.uid == old.uid } }
        // The controller may have released a terminating pod already.
        guard Quota.releaseTime(of: old) == nil else { return }
        for index in quotas.indices {
            var decrease: ResourceList = quotas[index].usage(of: old)
            for (name, kept) in quotas[index].usage(of: rest) { decrease[name]? -= kept }
            for (name, amount) in decrease where amount > .zero {
                guard var used: Quantity = quotas[index].used[name] else { continue }
                used -= amount
                quotas[index].used[name] = max(used, .zero)
            }
        }
    }

    /// Makes a quota that the commit writes apply to the commit's later writes.
    static func adopt(_ object: Object, _ session: AdmissionSession) async throws(APIError) {
        var ledger: QuotaLedger = try await load(object.namespace, session)
        var quota = Quota(object)
        if let index = ledger.quotas.firstIndex(where: { $0.object.name == object.name }) {
            quota.used = ledger.quotas[index].used
            ledger.quotas[index] = quota
        } else {
            ledger.quotas.append(quota)
        }
        session.ledgers[object.namespace] = ledger
    }

    /// Charges every matching quota, or throws and charges none.
    static func charge(
        _ request: AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        guard mayIncreaseUsage(request) else { return }
        let namespace: String = request.namespace
        var ledger: QuotaLedger = try await load(namespace, session)
        let object = Object(kind: request.kind, json: request.object)
        for index in ledger.quotas.indices where ledger.quotas[index].selects(object) {
            var quota: Quota = ledger.quotas[index]
            if request.creates(.pod) { try requireResources(request, quota) }
            if request.kind == .resourceClaim, quota.limitsExtendedResources {
                quota.devices = try await deviceCharges(in: namespace, adding: [object], session)
            }
            var increase: ResourceList = quota.usage(of: object)
            for (name, before) in quota.usage(of: request.old) { increase[name]? -= before }
            increase = increase.filter { $0.value > .zero }
            if increase.isEmpty { continue }
            // A limit applies at once, also before the controller has counted its usage.
            if increase.keys.contains(where: { quota.used[$0] == nil }) {
                let known: ResourceList = quota.used
                var kinds: [ResourceKind] = [request.kind]
                if quota.limitsExtendedResources, [.pod, .resourceClaim].contains(request.kind) {
                    kinds = [.pod, .resourceClaim]
                    quota.devices = try await deviceCharges(in: namespace, adding: [], session)
                }
                for kind in kinds {
                    let all = try await session.listing(kind, namespace: namespace)
                    quota.recount(kind, all.lazy.filter { !session.removed.contains($0.uid) })
                }
                quota.used.merge(known) { _, stored in stored }
            }
            try requireRoom(for: increase, in: quota, request)
            if ClusterMutant.isOn(.quotaChargeForgotten) { continue }
            quota.used.merge(increase) { $0 + $1 }
            ledger.quotas[index] = quota
            ledger.charged.insert(index)
        }
        session.ledgers[namespace] = ledger
    }

    private static func deviceCharges(
        in namespace: String, adding new: [Object], _ session: AdmissionSession
    ) async throws(APIError) -> DeviceCharges {
        let claims: [Object] = try await session.list(.resourceClaim, namespace: namespace) + new
        var pods: [String: Object] = [:]
        for name in claims.filter(DeviceCharges.isForPod).compactMap(\.controllerOwner?.name) {
            pods[name] = try await session.object(.pod, namespace: namespace, name: name)
        }
        let classes: [Object] = try await session.list(.deviceClass)
        return DeviceCharges(classes: classes, claims: claims) { pods[$0] }
    }

    func write(to request: inout CommitRequest) {
        let range: KeyRange = ResourceKind.resourceQuota.prefix(namespace: namespace)
        request.guards.append(.unchanged(range, since: revision))
        for index in charged.sorted() {
            let stored: Object = quotas[index].object
            // On etcd, the guard on the range does not notice a deletion.
            request.guards.append(.modRevision(key: stored.key, equals: stored.revision))
            request.mutations.append(
                .put(key: stored.key, value: StoredValue.encode(quotas[index].json), lease: 0))
        }
    }

    private static func mayIncreaseUsage(_ request: AdmissionRequest) -> Bool {
        guard request.kind.isNamespaced, request.kind != .event else { return false }
        guard let old = request.old else { return true }
        if request.kind == .pod {
            let before: Int64? = CoreV1.Pod(old).spec.activeDeadlineSeconds
            return request.subresource == .resize
                || before != CoreV1.Pod(request.object).spec.activeDeadlineSeconds
        }
        guard request.kind == .service || request.kind == .persistentVolumeClaim else {
            return false
        }
        if AnyKind(old).spec != AnyKind(request.object).spec { return true }
        return request.kind == .persistentVolumeClaim
            && CoreV1.PersistentVolumeClaim(old).attributesClassNames
                != CoreV1.PersistentVolumeClaim(request.object).attributesClassNames
    }

    private static func requireRoom(
        for increase: ResourceList, in quota: Quota, _ request: AdmissionRequest
    ) throws(APIError) {
        var exceeded: [String] = []
        for (name, amount) in increase {
            let total: Quantity = amount + (quota.used[name] ?? .zero)
            if let limit = quota.hard[name], total > limit { exceeded.append(name) }
        }
        guard !exceeded.isEmpty else { return }
        func text(_ values: ResourceList) -> String {
            exceeded.sorted().map { "\($0)=\(values[$0] ?? .zero)" }.joined(separator: ",")
        }
        var error: APIError = request.forbidden(
            "exceeded quota: \(quota.object.name), requested: \(text(increase)), "
                + "used: \(text(quota.used)), limited: \(text(quota.hard))")
        error.exceedsQuota = true
        throw error
    }

    /// A container without a CPU or memory figure would escape a quota on it.
    private static func requireResources(
        _ request: AdmissionRequest, _ quota: Quota
    ) throws(APIError) {
        let spec: CoreV1.PodSpec = CoreV1.Pod(request.object).spec
        var faults: [String] = []
        for prefix in ["", "limits.", "requests."] {
            for resource in ["cpu", "memory"] where quota.hard[prefix + resource] != nil {
                func isSet(_ resources: CoreV1.ResourceRequirements) -> Bool {
                    (prefix == "limits." ? resources.limits : resources.requests).contains(resource)
                }
                let names: [String] = spec.containersOfAllTypes.filter { !isSet($0.resources) }
                    .map(\.name)
                if isSet(spec.resources) || names.isEmpty { continue }
                faults.append("\(prefix)\(resource) for: \(names.joined(separator: ","))")
            }
        }
        guard !faults.isEmpty else { return }
        throw request.forbidden(
            "failed quota: \(quota.object.name): must specify \(faults.joined(separator: "; "))")
    }
}
