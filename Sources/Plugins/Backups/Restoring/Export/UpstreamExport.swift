import AddressRecords
package import Basics
import Documents
import GatewayKinds
package import Host
import Kinds
import NetworkFaults
package import Objects
package import Store
import Tokens
import Views

/// Turns stored objects into the values of kube-apiserver's etcd, and notes what it meets.
///
/// Both use the same keys, and kube-apiserver reads JSON, so most objects only lose their header.
/// Nodes and their pods are kept: the hosts get kubelets under the same names.
package struct UpstreamExport {
    /// Other objects are converted according to these, so their keys must come first.
    package static let firstKinds: [ResourceKind] = [.node, .service]
    package static let prefix: Bytes = Bytes("/registry/".utf8)

    private static let ownPrefix: String = "martlet.io/"
    /// No kubelet would update or remove these.
    private static let nodeConditions: Set<String> = Set(
        NetworkFault.Area.allCases.map(\.rawValue) + [
            "APIServiceUnreachable", "ClockSkewed", "ClusterDNSUnreachable", "ComponentStalled",
            "PodNetworkBlocked", "VolumeTrashPressure",
        ])

    package private(set) var findings: ExportFindings = ExportFindings()
    private var volumes: ExportedVolumes = ExportedVolumes()
    /// The keys of the Services that are left out.
    private var ownServices: Set<Bytes> = []

    package init() {}

    /// The value to store under the same key; nil if the key is left out. A Secret must have been
    /// decrypted.
    package mutating func convert(_ found: KeyValue) throws(HostError) -> Bytes? {
        guard found.key.hasPrefix(Self.prefix) else {
            findings.note(otherKey: found.key)
            return nil
        }
        let kind: ResourceKind? =
            ResourceKind.parse(key: found.key)?.kind
            ?? GatewayAPI.kinds.first { $0.prefix().contains(found.key) }
        // The snapshot has no leases, so a key that needs one would never expire.
        guard kind != .event, found.lease == 0 else { return nil }
        let stored: StoredValue
        let json: JSON
        do throws(StoredValueError) {
            stored = try StoredValue(found.value)
            json = try stored.decode()
        } catch {
            throw HostError("\(found.key.readable): \(error)")
        }
        var converted: JSON = json
        if let kind {
            let object = Object(kind: kind, json: json)
            if belongsToOwnService(object) { return nil }
            if Self.isOwn(object) {
                if kind == .service { ownServices.insert(found.key) }
                findings.note(leftOut: object)
                return nil
            }
            findings.note(kept: object)
            converted = try handOver(object)
        }
        findings.count += 1
        return converted == json ? Bytes(stored.body) : converted.bytes()
    }

    /// Whether only Martlet serves or reads the object. Several would be in the way of their
    /// successors, because a class's controller and a Service's address are immutable.
    private static func isOwn(_ object: Object) -> Bool {
        switch object.kind {
        case .service:
            let isDNS: Bool =
                object.namespace == "kube-system" && object.name == "kube-dns"
                && object.label("app.kubernetes.io/managed-by") == "martlet"
            return isDNS || IngressIdentity.isService(object)
                || object.label("service.kubernetes.io/service-proxy-name") == "martlet-gateway"
        case .ingressClass:
            return NetworkingV1.IngressClass(object).spec.controller == "martlet.io/ingress"
        case GatewayAPI.gatewayClass: return GatewayAPI.isServed(class: object)
        case .configMap:
            return object.namespace == AddressPool.namespace
                && (object.name == AddressPool.name || object.label("martlet.io/manifests") != nil)
        // A grant's bindings have the name of its record.
        case .clusterRole, .clusterRoleBinding, .roleBinding:
            return AccessGrant(record: object) != nil
        default: return false
        }
    }

    private func belongsToOwnService(_ object: Object) -> Bool {
        var (namespace, name): (String, String?) = (object.namespace, nil)
        switch object.kind {
        case .endpoints: name = object.name
        case .endpointSlice: name = object.label("kubernetes.io/service-name")
        case .ipAddress:
            let parent: NetworkingV1.ParentReference = NetworkingV1.IPAddress(object).spec.parentRef
            if parent.resource == "services" { (namespace, name) = (parent.namespace, parent.name) }
        default: break
        }
        guard let name else { return false }
        return ownServices.contains(ResourceKind.service.key(namespace: namespace, name: name))
    }

    /// The object without what only Martlet would keep current.
    private mutating func handOver(_ stored: Object) throws(HostError) -> JSON {
        var object: Object = stored
        switch object.kind {
        case .node:
            volumes.note(node: object)
            Self.removeAnnotations(&object)
            Self.remove("conditions", &object) { Self.nodeConditions.contains($0.field("type")) }
        case .persistentVolume:
            object.json = try volumes.handOver(volume: object)
            Self.removeAnnotations(&object)
        case .persistentVolumeClaim: object.json = ExportedVolumes.handOver(claim: object)
        case .storageClass: object.json = ExportedVolumes.handOver(class: object)
        case .service:
            if LoopbackRecord(of: object) != nil {
                object.json = LoopbackRecord.recording(nil, in: object, now: WallTime(seconds: 0))
            }
            Self.remove("conditions", &object) { $0.field("type").hasPrefix(Self.ownPrefix) }
        case _ where object.kind.group == GatewayAPI.group:
            // Each controller leaves the entries of the others alone.
            for list in ["parents", "ancestors"] {
                Self.remove(list, &object) {
                    $0.field("controllerName") == GatewayAPI.controllerName
                }
            }
        default: break
        }
        return object.json
    }

    private static func removeAnnotations(_ object: inout Object) {
        for key in object.annotations.keys where key.hasPrefix(ownPrefix) {
            object.setAnnotation(key, nil)
        }
    }

    /// Removes entries from a list in the status.
    private static func remove(_ list: String, _ object: inout Object, where isOwn: (JSON) -> Bool)
    {
        guard let entries: [JSON] = object.status[list]?.arrayValue else { return }
        object.json.set(.array(entries.filter { !isOwn($0) }), at: "status", list)
    }
}

extension JSON {
    fileprivate func field(_ key: String) -> String { self[key]?.stringValue ?? "" }
}
