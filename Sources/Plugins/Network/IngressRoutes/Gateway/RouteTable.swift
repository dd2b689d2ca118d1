import Documents
import GatewayKinds
import Objects
package import Reconciling

/// The routes, and where they are attached. `GatewayPlan` keeps its indexes in step.
package struct RouteTable: Sendable {
    /// One hostname of routes on one listener.
    struct Slot: Sendable, Hashable {
        let listener: ListenerName
        let hostname: String
    }

    struct ListenerName: Sendable, Hashable {
        let gateway: ObjectReference
        let name: String
    }

    /// A `parentRef` to a Gateway or a ListenerSet. Both are called `gateway` here.
    struct Parent: Sendable {
        let json: JSON
        let gateway: ObjectReference
    }

    /// One version of a route's spec.
    struct Route: Sendable {
        let owner: RouteOwner
        let parents: [Parent]
        let hostnames: [String]
        /// Before its listeners are counted.
        let cost: RouteCost
        /// Only while it is served.
        var compiled: CompiledRoute?
    }

    /// What came of a route for one of Martlet's Gateways.
    struct Attachment: Sendable {
        let parent: Parent
        var refusal: Fault?
        var listeners: Set<ListenerName> = []
        var slots: Set<Slot> = []
    }

    package struct Outcome: Sendable {
        var attachments: [Attachment] = []
        var unresolved: Fault?
        var backends: Set<BackendTable.Key> = []
        package var names: Set<RouteName> = []
    }

    /// The routes of one namespace that name one of Martlet's Gateways.
    struct Budget: Sendable {
        var costs: [ObjectReference: RouteCost] = [:]
        var total = RouteCost()
        var refused: Set<ObjectReference> = []
    }

    var all: [ObjectReference: Route] = [:]
    /// By the Gateway that they name, whether or not it exists.
    private(set) var children: [ObjectReference: Set<ObjectReference>] = [:]
    package var outcomes: [ObjectReference: Outcome] = [:]
    private(set) var budgets: [String: Budget] = [:]
    var attachedCounts: [ListenerName: Int] = [:]
    /// For each Service, how many routes use it on each Gateway.
    var serviceUses: [ObjectReference: [ObjectReference: Int]] = [:]
    var members: [Slot: [ObjectReference: [Candidate]]] = [:]
    /// By namespace, the routes that have a rule with a guard.
    private(set) var guarded: [String: Set<ObjectReference>] = [:]
    /// The matches of those rules by namespace, whether or not their routes are served.
    private var closed: [Slot: [String: [Candidate]]] = [:]
    /// The keys of `closed` under which each namespace occurs.
    private var closedSlots: [String: Set<Slot>] = [:]
    /// Routes that lose a hostname to an older route of another kind.
    private(set) var losers: [Slot: Set<ObjectReference>] = [:]
    private(set) var tables: [ListenerName: HostnameTable<RuleTable>] = [:]

    func served(in namespace: String) -> some Sequence<ObjectReference> {
        (budgets[namespace]?.costs ?? [:]).keys
    }

    mutating func replace(_ reference: ObjectReference, with object: Object?) {
        for parent in all[reference]?.parents ?? [] {
            children[parent.gateway]?.remove(reference)
            if children[parent.gateway]?.isEmpty == true { children[parent.gateway] = nil }
        }
        guarded[reference.namespace]?.remove(reference)
        if guarded[reference.namespace]?.isEmpty == true { guarded[reference.namespace] = nil }
        guard let object else { return all[reference] = nil }
        if object.spec.items("rules").contains(where: RouteFilters.hasGuard) {
            guarded[reference.namespace, default: []].insert(reference)
        }
        let parents: [Parent] = object.spec.items("parentRefs").prefix(32).compactMap { json in
            let named = GatewayAPI.Reference(
                json, group: GatewayAPI.group, kind: "Gateway", namespace: reference.namespace)
            let kinds: [ResourceKind] = [GatewayAPI.gateway, GatewayAPI.listenerSet]
            guard named.group == GatewayAPI.group,
                let kind = kinds.first(where: { $0.kind == named.kind })
            else { return nil }
            return Parent(
                json: json,
                gateway: ObjectReference(
                    kind, namespace: named.namespace, name: named.name))
        }
        let isRaw: Bool = [GatewayAPI.tcpRoute, GatewayAPI.udpRoute].contains(reference.kind)
        all[reference] = Route(
            owner: RouteOwner(object, usesNginxAnnotations: false), parents: parents,
            hostnames: isRaw ? [] : object.spec.texts("hostnames").map { $0.lowercased() },
            cost: RouteCost(object.spec))
        for parent in parents { children[parent.gateway, default: []].insert(reference) }
    }

    /// Nil takes the route out of its namespace's budget.
    mutating func charge(_ reference: ObjectReference, _ cost: RouteCost?) {
        var budget: Budget = budgets.removeValue(forKey: reference.namespace) ?? Budget()
        budget.total.add(budget.costs[reference] ?? RouteCost(), times: -1)
        budget.total.add(cost ?? RouteCost())
        budget.costs[reference] = cost
        if !budget.costs.isEmpty { budgets[reference.namespace] = budget }
    }

    /// Admits each route that fits beside the older ones. Returns those that are newly admitted or
    /// refused.
    mutating func admit(in namespace: String) -> Set<ObjectReference> {
        guard let budget = budgets[namespace] else { return [] }
        var refused: Set<ObjectReference> = []
        if !budget.total.isWithinLimits {
            var used = RouteCost()
            let listed = budget.costs.keys.compactMap { key in all[key].map { (key, $0.owner) } }
            for (key, _) in listed.sorted(by: { $0.1.precedes($1.1) }) {
                var sum: RouteCost = used
                sum.add(budget.costs[key] ?? RouteCost())
                if sum.isWithinLimits { used = sum } else { refused.insert(key) }
            }
        }
        budgets[namespace]?.refused = refused
        return refused.symmetricDifference(budget.refused)
    }

    /// Replaces the closed matches of a namespace. Returns the slots that need a `rebuild`.
    mutating func close(_ matches: [Slot: [Candidate]], in namespace: String) -> Set<Slot> {
        let slots: Set<Slot> = closedSlots[namespace, default: []].union(matches.keys)
        closedSlots[namespace] = matches.isEmpty ? nil : Set(matches.keys)
        for slot in slots {
            closed[slot, default: [:]][namespace] = matches[slot]
            if closed[slot]?.isEmpty == true { closed[slot] = nil }
        }
        return slots
    }

    /// Returns the routes that have won or lost the hostname.
    mutating func rebuild(_ slot: Slot) -> Set<ObjectReference> {
        var winners: [ObjectReference: [Candidate]] = members[slot] ?? [:]
        var lost: Set<ObjectReference> = []
        if let kind = winners.first?.key.kind, !slot.hostname.isEmpty,
            winners.keys.contains(where: { $0.kind != kind })
        {
            let owners: [RouteOwner] = winners.keys.compactMap { all[$0]?.owner }
            let oldest: ResourceKind? = owners.min { $0.precedes($1) }?.identity.kind
            lost = Set(winners.keys.filter { $0.kind != oldest })
            winners = winners.filter { !lost.contains($0.key) }
        }
        let lists: [[Candidate]] = Array((closed[slot] ?? [:]).values) + winners.values
        let table: RuleTable? =
            lists.isEmpty
            ? nil : RuleTable(lists.joined(), isNamed: !slot.hostname.isEmpty)
        tables[slot.listener, default: HostnameTable()].set(table, for: slot.hostname)
        if tables[slot.listener]?.isEmpty == true { tables[slot.listener] = nil }
        if winners.isEmpty { members[slot] = nil }
        defer { losers[slot] = lost.isEmpty ? nil : lost }
        return lost.symmetricDifference(losers[slot] ?? [])
    }
}
