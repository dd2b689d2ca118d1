package import Documents
public import Objects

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
            let hasRawListener: Bool = (gateway.spec["listeners"]?.elements ?? []).contains {
                ["TCP", "UDP"].contains($0["protocol"]?.stringValue ?? "")
            }
            if hasRawListener || allowsSets(gateway) { return true }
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
