import Basics
import Documents
import GatewayKinds
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store

/// What the network process may do for the Gateway API.
extension GateClient {
    /// The ingress waits for this definition before it follows the kinds.
    static let gatewayDefinitionKey: Bytes = ResourceKind.customResourceDefinition.key(
        namespace: "", name: GatewayAPI.gatewayClass.qualifiedPlural)

    /// Without the subresource, each new status would be a new generation and need another status.
    static func hasGatewayStatus(_ kind: ResourceKind) -> Bool {
        GatewayAPI.standIn(for: kind) != nil && kind.hasSubresource(.status)
    }

    /// A status of one of the newer kinds is written only while they may be read. Martlet's entries
    /// in a route that no longer names its Gateway can still be withdrawn.
    static func mayWriteStatus(of old: Object?, _ cache: ObjectCache) async -> Bool {
        guard let old, let standIn = GatewayAPI.standIn(for: old.kind),
            GatewayAPI.newerKinds.contains(standIn)
        else { return true }
        let own: JSON = .string(GatewayAPI.controllerName)
        if old.status["parents"]?.elements.contains(where: { $0["controllerName"] == own }) == true
        {
            return true
        }
        return (try? await gatewaysNeedNewerKinds(cache)) == true
    }

    /// Takes nothing from the client's document but its status. The pipeline checks that.
    static func gatewayWrite(_ new: Object, over old: Object?) -> ObjectWrite? {
        if let old {
            var json: JSON = old.json
            json["status"] = new.json["status"]
            return .replace(old, with: json)
        }
        let own = Object(kind: new.kind, json: GatewayAPI.ownClass)
        guard GatewayAPI.standIn(for: new.kind) == GatewayAPI.gatewayClass, new.name == own.name
        else { return nil }
        return .create(own)
    }

    static func gatewaysNeedNewerKinds(_ cache: ObjectCache) async throws(StoreError) -> Bool {
        let classes: [JSON?] = try await list(GatewayAPI.gatewayClass, cache, .local)
            .filter(GatewayAPI.isServed).map { .string($0.name) }
        let gateways: [Object] = try await list(GatewayAPI.gateway, cache, .local).filter {
            classes.contains($0.spec["gatewayClassName"])
        }
        if gateways.isEmpty { return false }
        if GatewayAPI.needNewerKinds(gateways, among: []) { return true }
        var objects: [Object] = []
        for kind in GatewayAPI.newerKinds { objects += try await list(kind, cache, .local) }
        return GatewayAPI.needNewerKinds(gateways, among: objects)
    }

    /// Empty for a kind that is not defined.
    private static func list(
        _ standIn: ResourceKind, in namespace: String? = nil, _ cache: ObjectCache,
        _ freshness: ObjectCache.Freshness
    ) async throws(StoreError) -> [Object] {
        guard let kind = Kinds.all.first(where: { $0.storagePath == standIn.storagePath }) else {
            return []
        }
        return try await cache.list(ObjectSelector(kind, namespace: namespace), freshness)
            .objects.compactMap(\.object)
    }

    /// Whether a Gateway of Martlet's or one of its ListenerSets may use the Secret or ConfigMap,
    /// or a policy names the ConfigMap.
    static func gatewaysNeed(
        _ reference: Reference, _ cache: ObjectCache, _ freshness: ObjectCache.Freshness
    ) async throws(StoreError) -> Bool {
        func all(_ standIn: ResourceKind, in namespace: String? = nil) async throws(StoreError)
            -> [Object]
        {
            try await list(standIn, in: namespace, cache, freshness)
        }
        func isWanted(_ named: GatewayAPI.Reference) -> Bool {
            named.isCore(reference.kind.kind) && named.namespace == reference.namespace
                && named.name == reference.name
        }
        if reference.kind == .configMap,
            try await all(GatewayAPI.backendTLSPolicy, in: reference.namespace)
                .contains(where: { GatewayAPI.authorities(of: $0).contains(where: isWanted) })
        {
            return true
        }
        let classes: [JSON?] = try await all(GatewayAPI.gatewayClass)
            .filter(GatewayAPI.isServed).map { .string($0.name) }
        let grants: [JSON] = try await all(GatewayAPI.referenceGrant, in: reference.namespace)
            .map(\.spec)
        let gateways: [Object] = try await all(
            GatewayAPI.gateway, in: grants.isEmpty ? reference.namespace : nil)
        for gateway in gateways where classes.contains(gateway.spec["gatewayClassName"]) {
            let named: [GatewayAPI.Reference] = GatewayAPI.credentials(of: gateway)
            guard let target = named.first(where: isWanted) else { continue }
            if GatewayAPI.permits(
                target, from: GatewayAPI.gateway, in: gateway.namespace, grants: grants)
            {
                return true
            }
        }
        let sets: [Object] = try await all(
            GatewayAPI.listenerSet, in: grants.isEmpty ? reference.namespace : nil)
        for set in sets where reference.kind == .secret {
            let named: [GatewayAPI.Reference] = (set.spec["listeners"]?.elements ?? []).flatMap {
                GatewayAPI.certificates(of: $0, in: set.namespace)
            }
            guard let target = named.first(where: isWanted),
                let parent = GatewayAPI.parent(ofSet: set),
                GatewayAPI.permits(
                    target, from: GatewayAPI.listenerSet, in: set.namespace, grants: grants)
            else { continue }
            let hasParent: Bool = try await all(GatewayAPI.gateway, in: parent.namespace).contains {
                $0.name == parent.name && classes.contains($0.spec["gatewayClassName"])
                    && GatewayAPI.allowsSets($0)
            }
            if hasParent { return true }
        }
        return false
    }
}
