public import Basics
import Documents
import Kinds
import ObjectCache
public import Objects
public import Reconciling
import Views

/// Accepts the names of CustomResourceDefinitions, establishes them, and deletes their objects
/// before a deleted definition goes.
public struct DefinitionController: Reconciler {
    /// The names that the definitions of one API group hold.
    private struct Group: Sendable {
        /// By definition.
        private(set) var claims: [String: Set<String>] = [:]
        /// How many definitions hold each name.
        private var holders: [String: Int] = [:]
        /// The definitions that lack a name.
        var waiting: Set<String> = []

        mutating func set(_ names: Set<String>?, for definition: String) {
            for name in claims[definition] ?? [] { holders.adjust(name, by: -1) }
            for name in names ?? [] { holders.adjust(name, by: 1) }
            claims[definition] = names
        }

        func isTaken(_ name: String, besides definition: String) -> Bool {
            holders[name, default: 0] > (claims[definition]?.contains(name) == true ? 1 : 0)
        }
    }

    private static let burst: Int = 500
    private static let burstBytesMax: Int = 4 << 20
    private static let nameKeys: [String] = [
        "plural", "singular", "shortNames", "kind", "listKind",
    ]

    public let component: String = "crd-controller"
    private var groups: [String: Group] = [:]
    private var terminating: Set<String> = []

    public init() {}

    public func observes(_ kind: ResourceKind) -> Bool {
        kind == .customResourceDefinition || kind.custom != nil
    }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard change.kind == .customResourceDefinition else {
            if !terminating.isEmpty, terminating.contains(change.kind.qualifiedPlural) {
                dirty.mark(Self.reference(change.kind.qualifiedPlural))
            }
            return
        }
        let name: String = change.latest.name
        terminating.remove(name)
        if change.new?.isBeingDeleted == true { terminating.insert(name) }
        var group: Group = groups.removeValue(forKey: Self.group(name)) ?? Group()
        defer { if !group.claims.isEmpty { groups[Self.group(name)] = group } }
        let before: Set<String> = Self.accepted(change.old?.status ?? .null)
            .union(group.claims[name] ?? [])
        let after: Set<String>? = change.new.map { Self.accepted($0.status) }
        group.set(after, for: name)
        group.waiting.remove(name)
        if change.new?.status.conditionIsTrue("NamesAccepted") == false {
            group.waiting.insert(name)
        }
        dirty.mark(change.reference)
        guard !before.isSubset(of: after ?? []) else { return }
        for other in group.waiting.sorted() { dirty.mark(Self.reference(other)) }
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan = Plan()
        guard let definition: Object = context.view[key] else { return plan }
        var changed: Object = definition
        let status: JSON = status(of: definition, now: context.now)
        changed.json["status"] = status
        // Other plans of the same commit must see these names as taken.
        groups[Self.group(key.name)]?.set(Self.accepted(status), for: key.name)
        if status == definition.status, definition.isBeingDeleted,
            definition.finalizers.contains(ResourceKind.definitionFinalizer),
            deleteObjects(of: definition, &plan, context)
        {
            changed.finalizers.removeAll { $0 == ResourceKind.definitionFinalizer }
        }
        plan.update(definition, to: changed.json)
        return plan
    }

    private static func group(_ name: String) -> String {
        String(name.drop { $0 != "." }.dropFirst())
    }

    private static func reference(_ name: String) -> ObjectReference {
        ObjectReference(.customResourceDefinition, namespace: "", name: name)
    }

    /// Resource names and kinds are separate name spaces, so kinds get a marker.
    private static func claims(_ names: JSON, _ key: String) -> [String] {
        guard let value: JSON = names[key] else { return [] }
        let marker: String = key == "kind" || key == "listKind" ? "kind " : ""
        return (value.arrayValue ?? [value]).map { marker + $0.description }
    }

    private static func accepted(_ status: JSON) -> Set<String> {
        let names = APIExtensionsV1.CustomResourceDefinitionStatus(status).acceptedNames
        return Set(nameKeys.flatMap { claims(names.json, $0) })
    }

    private static func builtInNames(in group: String) -> [String] {
        Kinds.builtIn.filter { $0.group == group }.flatMap { (kind: ResourceKind) -> [String] in
            let names: JSON = ["plural": .string(kind.plural), "kind": .string(kind.kind)]
            return nameKeys.flatMap { claims(names, $0) }
        }
    }

    private func status(of definition: Object, now: WallTime) -> JSON {
        var status: JSON = definition.status
        func set(_ type: String, _ holds: Bool, _ reason: String, _ message: String) {
            let value: String = holds ? "True" : "False"
            status.setCondition(
                Condition(type: type, status: value, reason: reason, message: message), now: now)
        }
        // A definition that was restored from history comes back with its last conditions.
        if !definition.isBeingDeleted { status.removeCondition("Terminating") }
        let wanted: JSON = APIExtensionsV1.CustomResourceDefinition(definition).spec.names.json
        let group: Group? = groups[Self.group(definition.name)]
        let builtIn: [String] = Self.builtInNames(in: Self.group(definition.name))
        func isTaken(_ name: String) -> Bool {
            builtIn.contains(name) || group?.isTaken(name, besides: definition.name) == true
        }
        var conflict: (reason: String, message: String)? = nil
        // Untyped: each name is copied as it is spelled, and its key is part of the reason.
        for key in Self.nameKeys {
            if let name: String = Self.claims(wanted, key).first(where: isTaken) {
                let reason: String = "\(key.prefix(1).uppercased())\(key.dropFirst())Conflict"
                conflict = (reason, "\(name) is already in use")
            } else {
                status.set(wanted[key], at: "acceptedNames", key)
            }
        }
        status.set(wanted["categories"], at: "acceptedNames", "categories")
        set(
            "NamesAccepted", conflict == nil, conflict?.reason ?? "NoConflicts",
            conflict?.message ?? "no conflicts found")
        if conflict == nil {
            set("Established", true, "InitialNamesAccepted", "the initial names have been accepted")
        } else if !status.conditionIsTrue("Established") {
            set("Established", false, "NotAccepted", "not all names are accepted")
        }
        return status
    }

    /// Returns whether none is left. No more can appear: creates are guarded by the definition.
    private func deleteObjects(
        of definition: Object, _ plan: inout Plan, _ context: ReconcileContext
    ) -> Bool {
        let kinds: [ResourceKind] = context.view.kinds.filter {
            $0.custom != nil && $0.qualifiedPlural == definition.name
        }
        var isEmpty: Bool = true
        for cached in kinds.flatMap(context.view.entries).sorted(by: { $0.precedes($1) }) {
            guard plan.writes.count < Self.burst, plan.byteCount < Self.burstBytesMax else { break }
            guard let object: Object = cached.object else { continue }
            isEmpty = false
            if !object.isBeingDeleted { plan.delete(object, now: context.now) }
        }
        if !plan.isEmpty { plan.require(definition) }
        return isEmpty
    }
}
