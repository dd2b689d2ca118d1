import Documents
import GatewayKinds
import ObjectCache
import Objects
import Reconciling

/// No filter that guards a rule is supported, so such a rule answers 500. It keeps its requests
/// even if its route or its listener is not served, because a broader rule would let them in.
extension GatewayPlan {
    /// The matches of a namespace's guarded rules, from the oldest route on, up to the limit.
    func guardedMatches(in namespace: String) -> [RouteTable.Slot: [Candidate]] {
        let guarded: [(ObjectReference, RouteTable.Route)] = routes.guarded[namespace, default: []]
            .compactMap { reference in routes.all[reference].map { (reference, $0) } }
        var placed: [RouteTable.Slot: [Candidate]] = [:]
        var room: Int = IngressLimits.closedPaths
        for (reference, route) in guarded.sorted(by: { $0.1.owner.precedes($1.1.owner) }) {
            for parent in route.parents where room > 0 && listeners.states[parent.gateway] != nil {
                let matches: [Candidate] = guardedMatches(of: route, reference)
                let slots: [RouteTable.Slot] = guardedSlots(of: route, reference, on: parent)
                if slots.isEmpty { room -= 1 }
                for slot in slots where room > 0 {
                    placed[slot, default: []] += matches.prefix(room)
                    room -= matches.count
                }
            }
        }
        return placed
    }

    /// For each Gateway and port, the rules of its listeners that are not served.
    var unservedListeners: [ObjectReference: [Int: HostnameTable<Entrance.Unserved>]] {
        var all: [ObjectReference: [Int: HostnameTable<Entrance.Unserved>]] = [:]
        if routes.guarded.isEmpty { return all }
        for (holder, states) in listeners.states.sorted(by: { $0.key < $1.key }) {
            for state in states where !state.isServing || state.portFault != nil {
                let name = RouteTable.ListenerName(gateway: holder, name: state.listener.name)
                guard let tables = routes.tables[name] else { continue }
                let key: ListenerKey = state.listener.key
                all[listeners.gateway(of: holder), default: [:]][key.port, default: HostnameTable()]
                    .set(
                        Entrance.Unserved(hostname: key.hostname, tables: tables), for: key.hostname
                    )
            }
        }
        return all
    }

    /// A route closes nothing on a listener that does not allow it. If the listener that it names
    /// is gone, the Gateway's others would get its requests, so it is placed on those.
    private func guardedSlots(
        of route: RouteTable.Route, _ reference: ObjectReference, on parent: RouteTable.Parent
    ) -> [RouteTable.Slot] {
        var found: RouteTable.Attachment = attach(
            route, reference, to: parent, includesUnserved: true)
        if found.refusal?.reason == "NoMatchingParent" {
            let whole = RouteTable.Parent(json: [:], gateway: parent.gateway)
            found = attach(route, reference, to: whole, includesUnserved: true)
        }
        return found.slots.sorted {
            ($0.listener.name, $0.hostname) < ($1.listener.name, $1.hostname)
        }
    }

    private func guardedMatches(of route: RouteTable.Route, _ reference: ObjectReference)
        -> [Candidate]
    {
        let closed = GatewayRule(CompiledRoute.Rule(), of: reference)
        let rules: [JSON] = sources[reference]?.transientObject?.spec.items("rules") ?? []
        var candidates: [Candidate] = []
        var position: Int = 0
        for (index, rule) in rules.enumerated() {
            let compiled: [RouteMatch] = route.compiled?.rules.dropFirst(index).first?.matches ?? []
            defer { position += compiled.count }
            guard RouteFilters.hasGuard(rule: rule) else { continue }
            let items: [JSON] = rule.items("matches").isEmpty ? [[:]] : rule.items("matches")
            for match in compiled.isEmpty ? items.map(RouteMatch.init(around:)) : compiled {
                candidates.append(Candidate(match, closed, owner: route.owner, position: position))
            }
        }
        return candidates
    }
}
