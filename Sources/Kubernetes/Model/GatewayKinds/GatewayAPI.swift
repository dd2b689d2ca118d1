public import Documents
public import Objects

/// The Gateway API as the ingress and the node gate know it.
///
/// Its kinds are custom resources. These stand-ins have only their keys, for a process that does
/// not read the definitions. They are in no registry, and not equal to the registered kinds.
public enum GatewayAPI {
    /// An object that another one names.
    public struct Reference: Sendable, Hashable {
        public let group: String
        public let kind: String
        public let namespace: String
        public let name: String

        /// Reads `group`, `kind`, `namespace` and `name`, with these defaults.
        public init(_ json: JSON, group: String = "", kind: String, namespace: String) {
            self.group = json["group"]?.stringValue ?? group
            self.kind = json["kind"]?.stringValue ?? kind
            self.namespace = json["namespace"]?.stringValue ?? namespace
            name = json["name"]?.stringValue ?? ""
        }

        public func isCore(_ kind: String) -> Bool { group.isEmpty && self.kind == kind }
    }

    public static let group: String = "gateway.networking.k8s.io"
    public static let controllerName: String = "martlet.io/gateway"
    public static let className: String = "martlet"

    public static let gatewayClass: ResourceKind = kind("GatewayClass", "gatewayclasses")
    public static let gateway: ResourceKind = kind("Gateway", "gateways")
    public static let listenerSet: ResourceKind = kind("ListenerSet", "listenersets")
    public static let httpRoute: ResourceKind = kind("HTTPRoute", "httproutes")
    public static let grpcRoute: ResourceKind = kind("GRPCRoute", "grpcroutes")
    public static let tlsRoute: ResourceKind = kind("TLSRoute", "tlsroutes")
    public static let tcpRoute: ResourceKind = kind("TCPRoute", "tcproutes")
    public static let udpRoute: ResourceKind = kind("UDPRoute", "udproutes")
    public static let referenceGrant: ResourceKind = kind("ReferenceGrant", "referencegrants")
    public static let backendTLSPolicy: ResourceKind = kind(
        "BackendTLSPolicy", "backendtlspolicies")

    /// The node gate denies these until a Gateway needs them.
    public static let newerKinds: [ResourceKind] = [listenerSet, tcpRoute, udpRoute]
    public static let kinds: [ResourceKind] =
        [gatewayClass, gateway, httpRoute, grpcRoute, tlsRoute, referenceGrant, backendTLSPolicy]
        + newerKinds

    /// The GatewayClass that the ingress creates whenever it is missing.
    public static var ownClass: JSON {
        [
            "kind": "GatewayClass", "apiVersion": .string(gatewayClass.apiVersion),
            "metadata": ["name": .string(className)],
            "spec": ["controllerName": .string(controllerName)],
        ]
    }

    /// The stand-in for a registered kind; nil if it is not one of these.
    public static func standIn(for kind: ResourceKind) -> ResourceKind? {
        kind.group == group ? kinds.first { $0.storagePath == kind.storagePath } : nil
    }

    public static func isServed(class object: Object) -> Bool {
        object.spec["controllerName"] == .string(controllerName)
    }

    /// The `certificateRefs` of one listener of a Gateway in this namespace.
    public static func certificates(of listener: JSON, in namespace: String) -> [Reference] {
        (listener.path("tls", "certificateRefs")?.elements ?? []).map {
            Reference($0, kind: "Secret", namespace: namespace)
        }
    }

    /// The Gateway to which a ListenerSet adds its listeners; nil for another kind of parent.
    public static func parent(ofSet set: Object) -> Reference? {
        let named = Reference(
            set.spec["parentRef"] ?? [:], group: group, kind: gateway.kind, namespace: set.namespace
        )
        return named.group == group && named.kind == gateway.kind ? named : nil
    }

    /// The certificate that a Gateway shows to backends.
    public static func clientCertificate(of gateway: Object) -> Reference? {
        gateway.spec.path("tls", "backend", "clientCertificateRef").map {
            Reference($0, kind: "Secret", namespace: gateway.namespace)
        }
    }

    /// The `caCertificateRefs` of one `validation` of a Gateway in this namespace.
    public static func clientAuthorities(of validation: JSON, in namespace: String) -> [Reference] {
        (validation["caCertificateRefs"]?.elements ?? []).prefix(16).map {
            Reference($0, kind: "ConfigMap", namespace: namespace)
        }
    }

    /// The certificates and CAs that a Gateway names and may use.
    public static func credentials(of gateway: Object) -> [Reference] {
        var all: [Reference] = (gateway.spec["listeners"]?.elements ?? []).flatMap {
            certificates(of: $0, in: gateway.namespace)
        }
        let frontend: JSON = gateway.spec.path("tls", "frontend") ?? [:]
        let settings: [JSON?] =
            [frontend["default"]] + (frontend["perPort"]?.elements ?? []).map { $0["tls"] }
        for validation in settings.compactMap({ $0?["validation"] }) {
            all += clientAuthorities(of: validation, in: gateway.namespace)
        }
        return all + [clientCertificate(of: gateway)].compactMap { $0 }
    }

    /// The `caCertificateRefs` of a BackendTLSPolicy, which are always in its own namespace.
    public static func authorities(of policy: Object) -> [Reference] {
        (policy.spec.path("validation", "caCertificateRefs")?.elements ?? []).map {
            var json: JSON = $0
            json["namespace"] = nil
            return Reference(json, kind: "", namespace: policy.namespace)
        }
    }

    /// Whether an object of this kind and namespace may use the target, given the specs of the
    /// ReferenceGrants in the target's namespace.
    public static func permits(
        _ target: Reference, from kind: ResourceKind, in namespace: String,
        grants: some Sequence<JSON>
    ) -> Bool {
        func names(_ source: JSON) -> Bool {
            source["group"] == .string(group) && source["kind"] == .string(kind.kind)
                && source["namespace"] == .string(namespace)
        }
        func covers(_ entry: JSON) -> Bool {
            entry["group"]?.stringValue ?? "" == target.group
                && entry["kind"] == .string(target.kind)
                && entry["name"]?.stringValue ?? target.name == target.name
        }
        return target.namespace == namespace
            || grants.contains { spec in
                spec["from"]?.elements.contains(where: names) == true
                    && spec["to"]?.elements.contains(where: covers) == true
            }
    }

    private static func kind(_ name: String, _ plural: String) -> ResourceKind {
        ResourceKind(
            group: group, version: "v1", kind: name, plural: plural,
            isNamespaced: name != "GatewayClass", storagePath: "\(group)/\(plural)")
    }
}
