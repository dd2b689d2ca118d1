package import Documents
public import Objects

/// What release 0.3 refused of a Gateway whose spec has not changed since. It stays refused, so
/// that an upgrade opens no port and shows no further Secret to the hosts.
///
/// The Gateway's status is the only record, and every new status for the same generation repeats
/// it. See docs/internals/formats/addresses.md.
package struct StandingRefusals: Sendable, Hashable {
    /// Replaces the messages of 0.3.
    package static let message: String =
        "refused before the upgrade; change the Gateway's spec or recreate it to have this served"

    private static let messages: Set<String> = [
        message, "the protocol must be HTTP, HTTPS or TLS",
        "spec.tls.frontend: client certificates are not supported",
        "spec.tls.backend: client certificates are not supported",
        "every Gateway has the addresses of the hosts",
    ]

    /// The reason for refusing the whole Gateway.
    package private(set) var gateway: String?
    /// The reasons by listener name.
    package private(set) var listeners: [String: String] = [:]
    /// Whether `allowedListeners` has no effect. Release 0.3 wrote no count of ListenerSets.
    package private(set) var ignoresSets: Bool = false

    package init(_ object: Object) {
        guard let accepted = GatewayAPI.condition("Accepted", in: object.status, of: object) else {
            return
        }
        gateway = Self.reason(accepted)
        for listener in (object.status["listeners"]?.elements ?? []).prefix(64) {
            let own: JSON? = GatewayAPI.condition("Accepted", in: listener, of: object)
            listeners[listener["name"]?.stringValue ?? ""] = own.flatMap(Self.reason)
        }
        ignoresSets =
            GatewayAPI.allowsSets(object) && object.status["attachedListenerSets"] == nil
    }

    /// Whether the Gateway's CAs and its certificate for backends are unused.
    package var coversCredentials: Bool { gateway != nil || !listeners.isEmpty }

    private static func reason(_ condition: JSON) -> String? {
        messages.contains(condition["message"]?.stringValue ?? "")
            ? condition["reason"]?.stringValue : nil
    }
}

extension GatewayAPI {
    /// A condition of the object's status or of a part of that, if it is about the present spec.
    package static func condition(_ type: String, in holder: JSON, of object: Object) -> JSON? {
        (holder["conditions"]?.elements ?? []).first { (one: JSON) -> Bool in
            one["type"]?.stringValue == type
                && one["observedGeneration"]?.intValue == object.generation
        }
    }

    /// Whether one of these Gateways takes objects of `newerKinds`, or one of those objects names
    /// it as its parent.
    public static func needNewerKinds(_ gateways: [Object], among objects: [Object]) -> Bool {
        var names: Set<[String]> = []
        for gateway in gateways {
            let standing = StandingRefusals(gateway)
            let hasRawListener: Bool = (gateway.spec["listeners"]?.elements ?? []).contains {
                ["TCP", "UDP"].contains($0["protocol"]?.stringValue ?? "")
                    && standing.listeners[$0["name"]?.stringValue ?? ""] == nil
            }
            if hasRawListener || allowsSets(gateway) && !standing.ignoresSets { return true }
            names.insert([gateway.namespace, gateway.name])
        }
        return objects.contains { (object: Object) -> Bool in
            let listed: [JSON] = object.spec["parentRefs"]?.elements ?? []
            return (listed + [object.spec["parentRef"] ?? [:]]).contains { (json: JSON) -> Bool in
                let parent = Reference(json, kind: gateway.kind, namespace: object.namespace)
                return parent.kind == gateway.kind
                    && names.contains([parent.namespace, parent.name])
            }
        }
    }

    /// Whether a Gateway's spec lets any namespace add ListenerSets.
    package static func allowsSets(_ gateway: Object) -> Bool {
        let from: JSON? = gateway.spec.path("allowedListeners", "namespaces", "from")
        return ["All", "Same", "Selector"].contains(from?.stringValue ?? "")
    }
}
