import AddressRecords
import Documents
import GatewayKinds
import Journal
import Kinds
import ObjectCache
import Objects
import Reconciling
import Tokens

extension Abridgement {
    /// What the controllers and their guests only count, collect and delete. A controller that
    /// reads more of such an object needs an exception here.
    static let controllers: Abridgement = Abridgement(covers: isUnread, spares: isRead)

    private static let unreadKinds: [ResourceKind] = [
        .secret, .configMap, .role, .roleBinding, .networkPolicy, .podTemplate,
    ]

    private static func isUnread(_ kind: ResourceKind) -> Bool {
        guard kind.custom != nil else { return unreadKinds.contains(kind) }
        let standIn: ResourceKind? = GatewayAPI.standIn(for: kind)
        if standIn == GatewayAPI.gateway || standIn == GatewayAPI.gatewayClass { return false }
        if standIn == GatewayAPI.httpRoute || standIn == GatewayAPI.listenerSet { return false }
        // Autoscalers and disruption budgets read replicas.
        return !Kinds.registry.kinds(inGroup: kind.group).contains {
            $0.hasSubresource(.scale) && $0 == kind
        }
    }

    private static func isRead(
        _ kind: ResourceKind, _ namespace: String, _ name: String, _ stored: StoredValue
    ) -> Bool {
        if kind == .configMap {
            return name == NamespaceObjects.rootCertificatesName
                || (name == AddressPool.name && namespace == AddressPool.namespace)
                || ObjectReference(kind, namespace: namespace, name: name)
                    == BootstrapTokenController.key
                || isLeaderLock(configMap: stored)
        }
        guard kind == .secret else { return false }
        if namespace == BootstrapToken.namespace, name.hasPrefix(BootstrapToken.namePrefix) {
            return true
        }
        let scanner = JSONScanner(bytes: stored.value)
        return scanner.member("type", at: StoredValue.headerBytes).flatMap(scanner.value(at:))
            == .string(TokenSecretController.type)
    }

    /// `SwapHolds` writes these.
    private static func isLeaderLock(configMap stored: StoredValue) -> Bool {
        let scanner = JSONScanner(bytes: stored.value)
        guard let metadata = scanner.member("metadata", at: StoredValue.headerBytes),
            let annotations = scanner.member("annotations", at: metadata).flatMap(
                scanner.value(at:))
        else { return false }
        return LeaderLock.isIn(
            Object(kind: .configMap, json: ["metadata": ["annotations": annotations]]))
    }
}
