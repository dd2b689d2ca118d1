public import Basics
import Documents
import Kinds
import ObjectCache
public import Objects
public import Reconciling

/// Accepts the names of CustomResourceDefinitions, establishes them, and deletes their objects
/// before a deleted definition goes.
public struct DefinitionController: Reconciler {
    /// What is needed of a definition without decoding its schemas again.
    private struct Summary: Sendable {
        var accepted: JSON
        var isWaitingForNames: Bool
        var isBeingDeleted: Bool
    }

    private static let burst: Int = 500
    private static let burstBytesMax: Int = 4 << 20
    private static let nameKeys: [String] = [
        "plural", "singular", "shortNames", "kind", "listKind",
    ]

    public let component: String = "crd-controller"
    /// By group and name.
    private var groups: [String: [String: Summary]] = [:]

    public init() {}

    public func observes(_ kind: ResourceKind) -> Bool {
        kind == .customResourceDefinition || kind.custom != nil
    }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind.custom != nil {
            let name: String = change.kind.qualifiedPlural
            if groups[change.kind.group]?[name]?.isBeingDeleted == true {
                dirty.mark(Self.reference(name))
            }
        }
        guard change.kind == .customResourceDefinition else { return }
        let group: String = Self.group(change.latest.name)
        groups[group, default: [:]][change.latest.name] = change.new.map {
            Summary(
                accepted: $0.status["acceptedNames"] ?? [:],
                isWaitingForNames: !$0.status.conditionIsTrue("NamesAccepted"),
                isBeingDeleted: $0.isBeingDeleted)
        }
        if groups[group]?.isEmpty == true { groups[group] = nil }
        dirty.mark(change.reference)
        let waiting: [String: Summary] = groups[group]?.filter { $1.isWaitingForNames } ?? [:]
        for name in waiting.keys.sorted() { dirty.mark(Self.reference(name)) }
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
        groups[Self.group(key.name)]?[key.name]?.accepted = status["acceptedNames"] ?? [:]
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

    private func takenNames(besides name: String) -> Set<String> {
        let group: String = Self.group(name)
        var owners: [JSON] = groups[group]?.filter { $0.key != name }.map { $1.accepted } ?? []
        for kind in Kinds.builtIn where kind.group == group {
            owners.append(["plural": .string(kind.plural), "kind": .string(kind.kind)])
        }
        return Set(owners.flatMap { names in Self.nameKeys.flatMap { Self.claims(names, $0) } })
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
        let wanted: JSON = definition.spec["names"] ?? [:]
        let taken: Set<String> = takenNames(besides: definition.name)
        var conflict: (reason: String, message: String)? = nil
        for key in Self.nameKeys {
            if let name: String = Self.claims(wanted, key).first(where: taken.contains) {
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
