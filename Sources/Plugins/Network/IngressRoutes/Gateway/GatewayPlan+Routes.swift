import Documents
import GatewayKinds
import Kinds
import NetworkBudget
import ObjectCache
import Objects
import Reconciling

extension GatewayPlan {
    /// Attaches the stale routes anew, and returns them.
    mutating func settleRoutes() -> Set<ObjectReference> {
        var stale: Set<ObjectReference> = staleRoutes
        staleRoutes = []
        var claims: [MemoryClaim] = []
        for reference in stale {
            let wanted: RouteCost? = cost(of: reference)
            routes.charge(reference, wanted)
            if let wanted, wanted.isWithinLimits, let owner = routes.all[reference]?.owner {
                claims.append(owner.claim(wanted.bytes))
            }
        }
        memory.routes.claim(claims, replacing: Array(stale))
        stale.formUnion(memory.routes.takeTurned())
        let turned = stale.filter { memory.routes.refuses($0) != memory.refusedRoutes.contains($0) }
        if !turned.isEmpty {
            memory.refusedRoutes.formSymmetricDifference(turned)
            staleStatuses.formUnion(Array(listeners.states.keys) + backends.policies.keys)
        }
        for namespace in Set(stale.map(\.namespace)) {
            stale.formUnion(routes.admit(in: namespace))
        }
        var slots: Set<RouteTable.Slot> = []
        for reference in stale {
            if let old = routes.outcomes.removeValue(forKey: reference) {
                for key in old.backends { backends.release(key, for: reference) }
                for slot in old.attachments.flatMap(\.slots) {
                    routes.members[slot]?[reference] = nil
                    slots.insert(slot)
                }
                count(old, by: -1)
            }
            guard let (outcome, candidates) = evaluate(reference) else { continue }
            for slot in outcome.attachments.flatMap(\.slots) {
                routes.members[slot, default: [:]][reference] = candidates
                slots.insert(slot)
            }
            count(outcome, by: 1)
            routes.outcomes[reference] = outcome
        }
        for namespace in Set(stale.map(\.namespace)) {
            slots.formUnion(routes.close(guardedMatches(in: namespace), in: namespace))
        }
        for slot in slots { staleStatuses.formUnion(routes.rebuild(slot)) }
        staleStatuses.formUnion(stale)
        return stale
    }

    /// Nil for a route that names none of Martlet's Gateways.
    private func cost(of reference: ObjectReference) -> RouteCost? {
        guard let route = routes.all[reference] else { return nil }
        let parents = route.parents.filter { listeners.states[$0.gateway] != nil }
        if parents.isEmpty { return nil }
        var cost: RouteCost = route.cost
        var places: Int = 0
        // Counting stops at the limit, so that a refused route takes no more time than that.
        for parent in parents
        where cost.isWithinLimits && places * cost.placements <= IngressLimits.routePlacements {
            let attachment: RouteTable.Attachment = attach(route, reference, to: parent)
            places += max(attachment.slots.count, attachment.listeners.count)
        }
        cost.placements *= max(places, 1)
        cost.bytes += CompiledSize.ruleTable * places + CompiledSize.placement * cost.placements
        return cost
    }

    private mutating func count(_ outcome: RouteTable.Outcome, by step: Int) {
        let names = Set(outcome.attachments.flatMap(\.listeners))
        for name in names {
            let count: Int = routes.attachedCounts[name, default: 0] + step
            routes.attachedCounts[name] = count == 0 ? nil : count
            staleStatuses.insert(name.gateway)
        }
        for service in Set(outcome.backends.map(\.service)) {
            var uses: [ObjectReference: Int] = routes.serviceUses[service] ?? [:]
            for gateway in Set(names.map(\.gateway)) { uses[gateway, default: 0] += step }
            uses = uses.filter { $0.value != 0 }
            routes.serviceUses[service] = uses.isEmpty ? nil : uses
            staleStatuses.formUnion(backends.policyNames[service] ?? [])
        }
    }

    /// Nil for a route that names none of Martlet's Gateways.
    private mutating func evaluate(_ reference: ObjectReference)
        -> (RouteTable.Outcome, [Candidate])?
    {
        guard var route = routes.all[reference] else { return nil }
        let parents = route.parents.filter { listeners.states[$0.gateway] != nil }
        let hasMemory: Bool = !memory.refusedRoutes.contains(reference)
        let fits: Bool =
            hasMemory && routes.budgets[reference.namespace]?.refused.contains(reference) == false
        route.compiled =
            fits && !parents.isEmpty
            ? route.compiled ?? sources[reference]?.transientObject.map(CompiledRoute.init) : nil
        routes.all[reference] = route
        if parents.isEmpty { return nil }
        var outcome = RouteTable.Outcome()
        var refusal: Fault?
        var candidates: [Candidate] = []
        if let compiled = route.compiled {
            outcome.unresolved = compiled.unresolved
            refusal = compiled.hasValidRule ? nil : compiled.invalid
            for given in compiled.rules {
                let rule = GatewayRule(resolved(given, of: reference, &outcome), of: reference)
                outcome.names.formUnion(rule.names)
                for match in given.matches {
                    candidates.append(
                        Candidate(match, rule, owner: route.owner, position: candidates.count))
                }
            }
        } else if !hasMemory {
            refusal = Fault(
                "LimitExceeded", "the namespace would exceed \(NamespaceRoutes.memoryLimit)")
        } else {
            refusal = Fault(
                "LimitExceeded",
                "the namespace would exceed \(IngressLimits.entries) routes and matches, counted"
                    + " for each hostname; \(IngressLimits.routePlacements), counted for each"
                    + " listener too; or \(IngressLimits.routePatterns) patterns")
        }
        outcome.attachments = parents.map { parent in
            guard fits else { return RouteTable.Attachment(parent: parent, refusal: refusal) }
            let attachment: RouteTable.Attachment = attach(route, reference, to: parent)
            guard attachment.refusal == nil, let refusal else { return attachment }
            return RouteTable.Attachment(parent: parent, refusal: refusal)
        }
        return (outcome, candidates)
    }

    /// With `includesUnserved`, the route also gets slots on listeners that are not served.
    func attach(
        _ route: RouteTable.Route, _ reference: ObjectReference, to parent: RouteTable.Parent,
        includesUnserved: Bool = false
    ) -> RouteTable.Attachment {
        var attachment = RouteTable.Attachment(parent: parent)
        let named: [ListenerState] = listeners.states[parent.gateway, default: []].filter {
            parent.json.text("sectionName", or: $0.listener.name) == $0.listener.name
                && parent.json.number("port") ?? $0.listener.key.port == $0.listener.key.port
        }
        let allowing: [ListenerState] = named.filter { state in
            let isAllowed: Bool? = state.listener.namespaces?.matches(
                labels: namespaceLabels[reference.namespace])
            // A listener with an unknown protocol takes no kind at all.
            let takesKind: Bool =
                state.listener.kinds.contains(reference.kind)
                || includesUnserved && state.listener.mode == nil
            return takesKind && isAllowed ?? (reference.namespace == parent.gateway.namespace)
        }
        for state in allowing {
            let key: ListenerKey = state.listener.key
            let shared: [String] = (route.hostnames.isEmpty ? [""] : route.hostnames).filter {
                hostname(key.hostname, covers: $0) || hostname($0, covers: key.hostname)
            }
            if shared.isEmpty { continue }
            let listener = RouteTable.ListenerName(
                gateway: parent.gateway, name: state.listener.name)
            attachment.listeners.insert(listener)
            for name in shared where state.isServing || includesUnserved {
                attachment.slots.insert(RouteTable.Slot(listener: listener, hostname: name))
            }
        }
        if named.isEmpty {
            attachment.refusal = Fault("NoMatchingParent", "no listener has this name and port")
        } else if allowing.isEmpty {
            attachment.refusal = Fault(
                "NotAllowedByListeners", "no listener allows this kind from this namespace")
        } else if attachment.listeners.isEmpty {
            attachment.refusal = Fault(
                "NoMatchingListenerHostname", "no listener has a hostname in common with the route")
        }
        return attachment
    }

    private mutating func resolved(
        _ given: CompiledRoute.Rule, of route: ObjectReference, _ outcome: inout RouteTable.Outcome
    ) -> CompiledRoute.Rule {
        func resolve(_ backend: inout BackendReference) {
            do throws(Fault) {
                let key: BackendTable.Key = try key(of: backend, from: route)
                outcome.backends.insert(key)
                backend.id = try backends.acquire(key, for: route).get()
            } catch {
                outcome.unresolved = outcome.unresolved ?? error
            }
        }
        func resolveMirrors(_ filters: inout RouteFilters?) {
            guard var mirrors = filters?.mirrors else { return }
            for index in mirrors.indices { resolve(&mirrors[index].backend) }
            filters?.mirrors = mirrors
        }
        var rule: CompiledRoute.Rule = given
        for index in rule.targets.indices {
            resolve(&rule.targets[index].backend)
            resolveMirrors(&rule.targets[index].filters)
        }
        resolveMirrors(&rule.filters)
        return rule
    }

    private func key(of backend: BackendReference, from route: ObjectReference) throws(Fault)
        -> BackendTable.Key
    {
        let target: GatewayAPI.Reference = backend.target
        let name: String = "\(target.kind) \(target.namespace)/\(target.name)"
        guard target.isCore("Service") else {
            throw Fault("InvalidKind", "\(name) is not a Service")
        }
        guard permits(target, from: route) else {
            throw Fault("RefNotPermitted", "no ReferenceGrant allows \(name)")
        }
        guard !lacksGuard(forRoutesOf: route.namespace, toServicesOf: target.namespace) else {
            throw Fault(
                "LimitExceeded",
                "\(name) is closed: a BackendTLSPolicy or a route with a guard is not loaded,"
                    + " because its namespace would exceed \(NamespaceRoutes.memoryLimit)")
        }
        guard let port = backend.port else {
            throw Fault("BackendNotFound", "\(name) needs a port")
        }
        let use: BackendTable.Use =
            switch route.kind {
            case GatewayAPI.httpRoute: .http
            case GatewayAPI.grpcRoute: .grpc
            case GatewayAPI.udpRoute: .datagram
            default: .stream
            }
        return BackendTable.Key(
            service: ObjectReference(.service, namespace: target.namespace, name: target.name),
            port: port, use: use)
    }
}
