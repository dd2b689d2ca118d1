import AddressRecords
import Basics
import GateCalls
import GatewayKinds
import Kinds
import ObjectCache
import Objects
import PodRules
import Store
import Views

extension GateClient {
    /// How much of a range the client may read.
    enum Visibility {
        case everything
        case boundPods
        /// Only the summaries of pods or Nodes.
        case summaries(ResourceKind)
        case ownEvent
        /// The objects whose `spec.nodeName` is the agent's node.
        case ofNode(ResourceKind)
        /// One object, while one of the client's pods, an Ingress or a Gateway needs it.
        case ifReferenced(Reference)
        /// Everything, if the cluster uses the feature when the read or watch starts.
        case ifUsed(Feature)
        case nothing
    }

    /// A feature whose objects a network process may read only while the cluster uses it.
    enum Feature: Sendable {
        case addressPool, newerGatewayKinds

        /// Throws `permissionDenied` unless this server sees the cluster use it.
        func require(_ cache: ObjectCache) async throws(StoreError) {
            let isUsed: Bool
            switch self {
            case .addressPool:
                isUsed =
                    try await cache.object(
                        .configMap, namespace: AddressPool.namespace, name: AddressPool.name, .local
                    ) != nil
            case .newerGatewayKinds: isUsed = try await GateClient.gatewaysNeedNewerKinds(cache)
            }
            guard isUsed else { throw .permissionDenied }
        }
    }

    struct Reference: Sendable {
        let kind: ResourceKind
        let namespace: String
        let name: String
    }

    func visibility(of range: KeyRange) -> Visibility {
        if range == .prefix(Bytes("/martlet/servers/".utf8)) { return .everything }
        if range == .prefix(Bytes("/martlet/settings/hosts".utf8)) { return .everything }
        switch self {
        case .agent:
            if range == .key(TunnelParking.key(of: host)) { return .everything }
            if range == PauseKeys.round(of: range.start).map(PauseKeys.range) { return .everything }
        case .network:
            // The pool's key shows nothing until there is a pool.
            if [.key(Self.gatewayDefinitionKey), .key(Self.poolKey)].contains(range) {
                return .everything
            }
            if CoreDNSConfigMaps.keys.contains(where: { range == .key($0) }) { return .everything }
            if range == AddressLease.Scope.pool.range { return .ifUsed(.addressPool) }
            if GatewayAPI.newerKinds.contains(where: { Self.lies(range, in: $0) }) {
                return .ifUsed(.newerGatewayKinds)
            }
        }
        if readableKinds.contains(where: { Self.lies(range, in: $0) }) { return .everything }
        if case .agent = self, Self.lies(range, in: .pod) { return .boundPods }
        for kind: ResourceKind in [.pod, .node] {
            if case .network = self, Self.lies(range, in: kind) { return .summaries(kind) }
        }
        for kind: ResourceKind in [.volumeAttachment, .resourceSlice] {
            if case .agent = self, Self.lies(range, in: kind) { return .ofNode(kind) }
        }
        guard range.end == .single, let place = ResourceKind.parse(key: range.start) else {
            return .nothing
        }
        if isOwnNodeOrLease(range.start) { return .everything }
        switch (self, place.kind) {
        case (_, .event): return .ownEvent
        case (.agent, .namespace):
            return .ifReferenced(
                Reference(kind: .namespace, namespace: place.name, name: place.name))
        case (_, .secret), (_, .configMap), (.agent, .persistentVolumeClaim),
            (.agent, .serviceAccount), (.agent, .resourceClaim):
            return .ifReferenced(
                Reference(kind: place.kind, namespace: place.namespace, name: place.name))
        default: return .nothing
        }
    }

    func isOwnNodeOrLease(_ key: Bytes) -> Bool {
        guard case .agent(let node) = self else { return false }
        return key == ResourceKind.node.key(namespace: "", name: node)
            || key == NodeLease.key(of: node)
            || key == ResourceKind.csiNode.key(namespace: "", name: node)
    }

    /// Throws `permissionDenied` unless the client needs the object.
    func require(_ reference: Reference, _ cache: ObjectCache) async throws(StoreError) {
        var selector = ObjectSelector(.ingress, namespace: reference.namespace)
        if case .agent(let node) = self {
            selector = ObjectSelector(.pod, namespace: reference.namespace, node: node)
        }
        for freshness in [ObjectCache.Freshness.local, .current] {
            if case .network = self, reference.kind == .configMap {
                if try await Self.gatewaysNeed(reference, cache, freshness) { return }
                continue
            }
            for cached in try await cache.list(selector, freshness).objects {
                // A mirror pod never runs, so it needs nothing.
                guard let user = cached.object,
                    user.kind != .pod || StaticPod.mirrored(by: user) == nil
                else { continue }
                if Self.names(of: reference.kind, in: user).contains(reference.name) { return }
            }
            if case .network = self, try await Self.gatewaysNeed(reference, cache, freshness) {
                return
            }
            if reference.kind == .secret, try await isForDriver(reference, cache, freshness) {
                return
            }
        }
        throw .permissionDenied
    }

    /// Whether the CSI volume of one of the node's pods needs the Secret on the node.
    private func isForDriver(
        _ secret: Reference, _ cache: ObjectCache, _ freshness: ObjectCache.Freshness
    ) async throws(StoreError) -> Bool {
        guard case .agent(let node) = self else { return false }
        for cached in try await cache.list(ObjectSelector(.pod, node: node), freshness).objects {
            guard let pod = cached.object, StaticPod.mirrored(by: pod) == nil else { continue }
            for name in Self.names(of: .persistentVolumeClaim, in: pod) where !name.isEmpty {
                guard
                    let claim = try await cache.object(
                        .persistentVolumeClaim, namespace: pod.namespace, name: name, freshness)?
                        .object,
                    case let bound = CoreV1.PersistentVolumeClaim(claim).spec.volumeName,
                    let volume = try await cache.object(
                        .persistentVolume, namespace: "", name: bound, freshness)?.object
                else { continue }
                // Anybody can name a volume in a claim; the volume must name the claim too.
                let spec: CoreV1.PersistentVolumeSpec = CoreV1.PersistentVolume(volume).spec
                guard claim.hasUID(spec.claimRef.uid) else { continue }
                let needed: [CoreV1.SecretReference] = [
                    spec.csi.nodeStageSecretRef, spec.csi.nodePublishSecretRef,
                    spec.csi.nodeExpandSecretRef,
                ]
                if needed.contains(where: {
                    $0.namespace == secret.namespace && $0.name == secret.name
                }) {
                    return true
                }
            }
        }
        return false
    }

    private static func lies(_ range: KeyRange, in kind: ResourceKind) -> Bool {
        let prefix: KeyRange = kind.prefix()
        guard range.start.hasPrefix(prefix.start) else { return false }
        switch (range.end, prefix.end) {
        case (.single, _): return ResourceKind.parse(key: range.start) != nil
        case (.before(let end), .before(let limit)): return !isOrderedBefore(limit, end)
        default: return false
        }
    }

    /// The objects of one kind that a pod or an Ingress refers to.
    private static func names(of kind: ResourceKind, in user: Object) -> [String] {
        if user.kind == .ingress {
            let ingress = NetworkingV1.Ingress(user)
            let passwords: String? = ingress.metadata.annotations[
                "nginx.ingress.kubernetes.io/auth-secret"]
            let names: [Substring] = passwords?.split(separator: "/") ?? []
            return ingress.spec.tls.map(\.secretName) + names.suffix(1).map(String.init)
        }
        return kind == .namespace
            ? [user.namespace] : PodReferences.names(of: kind.plural, in: user)
    }
}
