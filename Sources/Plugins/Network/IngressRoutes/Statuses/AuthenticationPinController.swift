public import Basics
import Documents
import GatewayKinds
import Kinds
import ObjectCache
public import Objects
public import Reconciling
import Views

/// Records the narrowest rule that each `auth-url` has had. Its keys are the guarded Ingresses.
///
/// A pin never gets broader. It is dropped only to make room, and only if no Ingress uses it.
public struct AuthenticationPinController: Reconciler {
    private typealias Target = AuthenticationPin.Target

    /// With `IngressLimits.pins`, this keeps the annotations within the size that the API allows.
    private static let valueBytesMax: Int = 400

    public let component: String = "ingress-authentication-controller"

    /// By host, and then by the object that has them.
    private var rules: [String: [ObjectReference: [PinnableRule]]] = [:]
    /// For each host, the Ingresses whose `auth-url` is there.
    private var guards: [String: [ObjectReference: Target]] = [:]

    public init() {}

    public func observes(_ kind: ResourceKind) -> Bool {
        let standIn: ResourceKind? = GatewayAPI.standIn(for: kind)
        return kind == .ingress || kind == .ingressClass || standIn == GatewayAPI.httpRoute
            || standIn == GatewayAPI.gateway || standIn == GatewayAPI.listenerSet
    }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        let key: ObjectReference = change.reference
        let isSameSpec: Bool = change.old?.spec == change.new?.spec
        if change.kind == .ingressClass { return markGuards(at: "", &dirty) }
        if change.kind != .ingress, GatewayAPI.standIn(for: change.kind) != GatewayAPI.httpRoute {
            if !isSameSpec { markGuards(at: "", &dirty) }
            return
        }
        if change.kind == .ingress {
            if isSameSpec, change.old?.annotations == change.new?.annotations { return }
            for (target, _) in Self.targets(of: change.old) {
                guards[target.host]?[key] = nil
                if guards[target.host]?.isEmpty == true { guards[target.host] = nil }
            }
            for (target, _) in Self.targets(of: change.new) {
                guards[target.host, default: [:]][key] = target
                dirty.mark(key)
            }
        }
        let old: [String: [PinnableRule]] = change.old.map(PinnableRule.all(of:)) ?? [:]
        let new: [String: [PinnableRule]] = change.new.map(PinnableRule.all(of:)) ?? [:]
        for host in Set(old.keys).union(new.keys).sorted() {
            rules[host, default: [:]][key] = new[host]
            if rules[host]?.isEmpty == true { rules[host] = nil }
            if !isSameSpec || old[host] != new[host] { markGuards(at: host, &dirty) }
        }
    }

    /// The empty host stands for all.
    private func markGuards(at host: String, _ dirty: inout DirtyKeys) {
        for name in host.isEmpty ? guards.keys.sorted() : [host] {
            for key in (guards[name] ?? [:]).keys.sorted() { dirty.mark(key) }
        }
    }

    public func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let ingress = context.view[key], let holder = context.view[AuthenticationPin.holder]
        else { return plan }
        var pins: [AuthenticationPin] = AuthenticationPin.all(in: holder)
        var updated: Object = holder
        var steps: Int = IngressLimits.matchSteps
        var isOverLimit: Bool = false
        for (target, depthMin) in Self.targets(of: ingress) where steps >= 0 {
            let (depth, backend) = narrowestRule(for: target, in: context.view, steps: &steps)
            let old: AuthenticationPin? = pins.first { $0.target == target }
            guard depth >= old?.depth ?? depthMin else { continue }
            let pin: AuthenticationPin? = (old?.key ?? freeKey(in: pins, for: key.namespace)).map {
                AuthenticationPin(
                    key: $0, target: target, depth: depth,
                    namespace: old?.namespace ?? key.namespace, backend: backend)
            }
            guard let pin, steps >= 0, pin.value.utf8.count <= Self.valueBytesMax else {
                isOverLimit = true
                continue
            }
            if pin == old { continue }
            pins = pins.filter { $0.key != pin.key } + [pin]
            updated.setAnnotation(pin.key, pin.value)
        }
        plan.update(holder, to: updated.json)
        if isOverLimit || steps < 0 {
            let message: String =
                "the rule for auth-url cannot be remembered within the limits, so a broader rule"
                + " would answer if it were deleted; name the server's Service in auth-url"
            plan.record(EventRecord(.warning, NamespaceRoutes.limitReason, message, about: ingress))
        }
        return plan
    }

    /// Each comes with the least depth that needs a pin. The guarded host's catch-all is refused
    /// without one.
    private static func targets(of ingress: Object?) -> [(Target, depthMin: Int)] {
        guard let ingress else { return [] }
        var reader = AnnotationReader(ingress.annotations)
        guard let server = ForwardAuthentication(&reader)?.server else { return [] }
        let own: Set<String> = Set(NetworkingV1.Ingress(ingress.json).spec.rules.map(\.host))
        let hosts: [String] = server.hostName.map { [$0] } ?? own.sorted()
        return hosts.filter { !$0.isEmpty && $0.first != "*" }
            .compactMap(server.pinTarget(guarding:))
            .map { ($0, server.url == nil || own == [$0.host] ? 2 : 1) }
    }

    /// The backend is nil unless all rules of that depth agree on it.
    private func narrowestRule(for target: Target, in view: ClusterView, steps: inout Int) -> (
        depth: Int, backend: String?
    ) {
        var best: (depth: Int, backend: String?) = (0, nil)
        let inherited: [ObjectReference: [PinnableRule]] = (rules[""] ?? [:]).filter {
            Self.listenerHosts(of: $0.key, in: view).contains(target.host)
        }
        for owners in [rules[target.host] ?? [:], inherited] {
            for rule in owners.values.joined() where steps >= 0 {
                let depth: Int = rule.depth(for: target, steps: &steps)
                if depth > best.depth { best = (depth, rule.backend) }
                if depth == best.depth, rule.backend != best.backend { best.backend = nil }
            }
        }
        return best
    }

    private static func listenerHosts(of route: ObjectReference, in view: ClusterView) -> [String] {
        let parents: [JSON] = view[route]?.spec.items("parentRefs") ?? []
        return parents.flatMap { (parent: JSON) -> [String] in
            let namespace: String = parent.text("namespace", or: route.namespace)
            let kindName: String = parent.text("kind", or: "Gateway")
            let section: String = parent.text("sectionName")
            guard
                let kind = view.kinds.first(where: {
                    $0.kind == kindName && $0.group == GatewayAPI.group
                }), let object = view.object(kind, namespace, parent.text("name"))
            else { return [] }
            return object.spec.items("listeners")
                .filter { section.isEmpty || $0.text("name") == section }
                .map { $0.text("hostname") }
        }
    }

    /// A new key or, at a limit, that of a pin which no Ingress uses.
    private func freeKey(in pins: [AuthenticationPin], for namespace: String) -> String? {
        let own: [AuthenticationPin] = pins.filter { $0.namespace == namespace }
        let hasShare: Bool = own.count < IngressLimits.pinsPerNamespace
        guard hasShare, pins.count < IngressLimits.pins else {
            return (hasShare ? pins : own).first {
                guards[$0.target.host]?.values.contains($0.target) != true
            }?.key
        }
        let taken: Set<String> = Set(pins.map(\.key))
        return (1...pins.count + 1).map { AuthenticationPin.keyPrefix + String($0) }
            .first { !taken.contains($0) }
    }
}
