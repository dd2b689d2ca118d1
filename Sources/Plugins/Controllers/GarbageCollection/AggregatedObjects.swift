import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// The latest inventory of each aggregated API. The `AggregatedCollector` fills it, and deletions
/// of owners and namespaces wait on it.
final class AggregatedObjects: Sendable {
    /// How often a deletion that is held up looks again.
    static let pollMilliseconds: UInt64 = 500
    /// After so many failed scans in a row, only what earlier ones found holds up a deletion.
    private static let failuresMax: Int = 3

    /// By `GROUP/VERSION`.
    private let state: Locked<[String: AggregatedInventory]> = Locked([:])

    var inventories: [String: AggregatedInventory] { state.withLock { $0 } }

    func set(_ inventory: AggregatedInventory?, for apiVersion: String) {
        state.withLock { $0[apiVersion] = inventory }
    }

    /// The `GROUP/VERSION` of an APIService whose server may store objects.
    static func apiVersion(of service: Object) -> String? {
        let spec = APIRegistrationV1.APIService(service).spec
        guard spec.service.exists, let group = spec.group.ifPresent,
            let version = spec.version.ifPresent, !group.hasSuffix("metrics.k8s.io")
        else { return nil }
        return "\(group)/\(version)"
    }

    /// Whether the owner has, or may have, dependents there. With `blockingOnly`, only those count
    /// that have `blockOwnerDeletion`.
    func holdsUp(owner uid: String, blockingOnly: Bool, in view: ClusterView) -> Bool {
        !apis(holdingUp: uid, in: view) { inventory in
            inventory.dependents(of: uid).contains { dependent in
                dependent.owners.contains {
                    $0.uid == uid && ($0.blocksOwnerDeletion || !blockingOnly)
                }
            }
        }.isEmpty
    }

    /// The APIs that have, or may have, objects in the namespace.
    func apis(holdingUp namespace: Object, in view: ClusterView) -> [String] {
        apis(holdingUp: namespace.uid, in: view) { $0.namespaces.contains(namespace.name) }
    }

    /// Why the objects of an API cannot be listed now; nil if no failure is known.
    func outage(of apiVersion: String, in view: ClusterView) -> String? {
        let service: Object? = view.all(.apiService).first { Self.apiVersion(of: $0) == apiVersion }
        if let service, !service.status.conditionIsTrue("Available") {
            let conditions = APIRegistrationV1.APIService(service).status.conditions
            return conditions.first { $0.type == "Available" }?.message.ifPresent ?? "not available"
        }
        return inventories[apiVersion].flatMap { $0.failures > 0 ? $0.problem : nil }
    }

    private func apis(
        holdingUp uid: String, in view: ClusterView, isLeft: (AggregatedInventory) -> Bool
    ) -> [String] {
        guard view.count(.apiService) > 0 else { return [] }
        let inventories: [String: AggregatedInventory] = inventories
        return view.all(.apiService).compactMap { (service: Object) -> String? in
            guard let name: String = Self.apiVersion(of: service) else { return nil }
            let isAvailable: Bool = service.status.conditionIsTrue("Available")
            guard let known: AggregatedInventory = inventories[name] else {
                return isAvailable ? name : nil
            }
            if isLeft(known) { return name }
            let storesNothing: Bool = known.resources.isEmpty && known.failures == 0
            let isSettled: Bool =
                storesNothing || known.covered.contains(uid) || known.failures >= Self.failuresMax
            return isAvailable && !isSettled ? name : nil
        }
    }
}
