import Basics
import Documents
import GatewayKinds
import ObjectCache
import Objects
package import Reconciling

/// The statuses of Gateways and ListenerSets.
extension GatewayPlan {
    /// A host that lacks a port withdraws its address, and says why only if no other host is left.
    func gatewayStatus(_ reference: ObjectReference, _ draft: StatusDraft) -> JSON? {
        guard let gateway = listeners.gateways[reference],
            let common = listeners.gatewayStates[reference], !common.isPending,
            let states = boundStates(of: reference, common)
        else { return nil }
        if let own = common.own {
            var status: JSON = summary(of: gateway, states, common, draft)
            let addresses: [JSON] = own.served.map {
                ["type": "IPAddress", "value": .string($0.description)]
            }
            status["addresses"] = Self.isWorking(status) ? .array(addresses) : nil
            return status
        }
        let listed: [JSON] = draft.old.items("addresses")
        let others: [JSON] = listed.filter {
            !host.isOnlyHost && !host.statusAddresses.contains($0.text("value"))
        }
        let lacksPort: Bool = states.contains { $0.portFault != nil }
        if lacksPort || lacksCertificate(states, draft), !others.isEmpty {
            var status: JSON = draft.old
            status["addresses"] = .array(others)
            return status
        }
        var status: JSON = summary(of: gateway, states, common, draft)
        let own: [JSON] = (isHostReady ? host.statusAddresses : []).map {
            ["type": IPAddress($0) == nil ? "Hostname" : "IPAddress", "value": .string($0)]
        }
        let isListed: Bool =
            listed.count == others.count + own.count && own.allSatisfy(listed.contains)
        if !Self.isWorking(status) {
            status["addresses"] = nil
        } else if !isListed, others.count + own.count <= 16 {
            status["addresses"] = .array(others + own)
        }
        // Hosts may lack the same port for different reasons.
        return lacksPort && StatusDraft.isAlike(status, draft.old) ? nil : status
    }

    /// Whether this host announces the address of a Gateway or a ListenerSet.
    package func announces(_ reference: ObjectReference) -> Bool {
        host.nodeName != nil && listeners.gatewayState(of: reference)?.own?.holder == host.nodeName
    }

    /// The listeners with this host's failures to open their ports. Nil while something is not
    /// known yet, or if another host writes the status.
    private func boundStates(of reference: ObjectReference, _ common: GatewayState)
        -> [ListenerState]?
    {
        guard var states = listeners.states[reference], !states.contains(where: \.isPending) else {
            return nil
        }
        if let own = common.own, host.nodeName != nil, own.holder != host.nodeName {
            return own.holder == nil ? states : nil
        }
        for index in states.indices where states[index].isServing {
            for address in common.addresses where states[index].portFault == nil {
                guard let socket = socket(for: states[index].listener.key, at: address) else {
                    continue
                }
                guard let failure = bindings[socket] else { return nil }
                states[index].portFault = failure.map { Fault("PortUnavailable", $0) }
            }
        }
        return states
    }

    /// All of a Gateway's status but its addresses.
    private func summary(
        of gateway: CompiledGateway, _ states: [ListenerState], _ common: GatewayState,
        _ draft: StatusDraft
    ) -> JSON {
        var status: JSON = draft.with(
            conditions(of: gateway, states, common) + tlsConditions(of: gateway, common), draft.old)
        status["listeners"] = .array(
            states.map { listenerStatus($0, of: gateway.reference, common, draft) })
        status["attachedListenerSets"] =
            gateway.takesSets ? .integer(Int64(common.attachedSets)) : nil
        return status
    }

    /// Whether a summary says `Accepted` and `Programmed`.
    private static func isWorking(_ status: JSON) -> Bool {
        status.items("conditions").prefix(2).allSatisfy { $0["status"] == "True" }
    }

    /// Whether the status shows that other hosts still serve the last valid version of a Secret,
    /// which this one never saw.
    private func lacksCertificate(_ states: [ListenerState], _ draft: StatusDraft) -> Bool {
        states.contains { state in
            guard state.lacksCertificate, !state.isServing, state.refusal == nil else {
                return false
            }
            let stored: JSON? = draft.old.items("listeners").first {
                $0.text("name") == state.listener.name
            }
            let facts: [String] = (stored?.items("conditions") ?? []).map {
                "\($0.text("type"))=\($0.text("status"))"
            }
            return facts.contains("Programmed=True") && facts.contains("ResolvedRefs=False")
        }
    }

    private func conditions(
        of gateway: CompiledGateway, _ states: [ListenerState], _ common: GatewayState
    ) -> [Condition] {
        let invalid: [String] = states.filter { $0.refusal != nil }.map(\.listener.name)
        var accepted = Condition(
            "Accepted", unless: refusal(of: gateway), note: Self.note(gateway.ignored))
        if accepted.isTrue, !invalid.isEmpty {
            let cause = Fault(
                "ListenersNotValid", "not accepted: " + invalid.joined(separator: ", "))
            accepted = Condition("Accepted", invalid.count < states.count, cause)
        }
        let idle: Fault? =
            states.contains { $0.isServing && $0.refusal == nil } || common.attachedSets > 0
            ? common.own?.fault : Fault("Invalid", "no listener is served")
        let note: String = common.own == nil ? "" : GatewayAddresses.ownNote
        return [accepted, Condition("Programmed", unless: idle, note: note)]
    }

    private static func note(_ ignored: [String]) -> String {
        ignored.isEmpty ? "" : "without effect: " + ignored.joined(separator: ", ")
    }

    /// On the hosts' addresses, it is written by the first host that its Gateway lists.
    func setStatus(_ reference: ObjectReference, _ draft: StatusDraft) -> JSON? {
        guard let set = listeners.sets[reference], let parent = set.parent,
            let gateway = listeners.gateways[parent], let common = listeners.gatewayStates[parent],
            let states = boundStates(of: reference, common)
        else { return nil }
        if common.own == nil, !host.isOnlyHost,
            let first = sources[parent]?.transientObject?.status.items("addresses").first,
            !host.statusAddresses.contains(first.text("value"))
        {
            return nil
        }
        let invalid: [String] = states.filter { !$0.isServing || $0.refusal != nil }.map(
            \.listener.name)
        let partial = Fault("ListenersNotValid", "not served: " + invalid.joined(separator: ", "))
        let refusal: Fault? =
            refusal(ofSet: reference, by: gateway)
            ?? (invalid.count == states.count ? partial : nil)
        let accepted: Condition =
            refusal == nil && !invalid.isEmpty
            ? Condition("Accepted", true, partial)
            : Condition("Accepted", unless: refusal, note: Self.note(set.ignored))
        let idle: Fault? = refusal ?? common.own?.fault.map { Fault("Pending", $0.message) }
        var status: JSON = draft.with([accepted, Condition("Programmed", unless: idle)], draft.old)
        let entries: [JSON] = states.map { listenerStatus($0, of: reference, common, draft) }
        status["listeners"] = entries.isEmpty ? nil : .array(entries)
        let lacksPort: Bool = states.contains { $0.portFault != nil }
        return lacksPort && StatusDraft.isAlike(status, draft.old) ? nil : status
    }

    /// Only for a Gateway that has these settings.
    private func tlsConditions(of gateway: CompiledGateway, _ state: GatewayState) -> [Condition] {
        var conditions: [Condition] = []
        if gateway.clientCertificate != nil {
            conditions.append(Condition("ResolvedRefs", unless: state.unresolved))
        }
        if gateway.admitsAnyClient {
            let cause = Fault("ConfigurationChanged", "clients need no valid certificate")
            conditions.append(Condition("InsecureFrontendValidationMode", true, cause))
        }
        return conditions
    }

    private func listenerStatus(
        _ state: ListenerState, of gateway: ObjectReference, _ common: GatewayState,
        _ draft: StatusDraft
    ) -> JSON {
        let name: String = state.listener.name
        let cause: Fault? = state.refusal ?? state.unresolved
        let isSet: Bool = gateway.kind == GatewayAPI.listenerSet
        let reason: String = (isSet ? state.conflict?.reason : nil) ?? "Invalid"
        let idle: Fault? =
            state.isServing && state.refusal == nil
            ? common.own?.fault.map { Fault("Pending", $0.message) }
            : Fault(reason, cause?.message ?? "the Gateway is not accepted")
        let key: ListenerKey = state.listener.key
        let isSecond: Bool =
            hasIngressForAnyHost && common.own == nil && !key.isUDP
            && host.ingressPorts[key.port] != nil
        let note: String =
            isSecond ? "an Ingress for all hosts or a default backend comes first on this port" : ""
        let conditions: [Condition] = [
            Condition("Accepted", unless: state.refusal),
            Condition("Programmed", unless: idle, note: note),
            Condition("ResolvedRefs", unless: state.unresolved),
            Condition(
                "Conflicted", state.conflict != nil, state.conflict ?? Fault("NoConflicts", "")),
        ]
        let old: JSON? = draft.old.items("listeners").first { $0.text("name") == name }
        var status: JSON = draft.with(conditions, old ?? ["name": .string(name)])
        status["supportedKinds"] = .array(
            state.listener.kinds.map {
                ["group": .string(GatewayAPI.group), "kind": .string($0.kind)]
            })
        let counted = RouteTable.ListenerName(gateway: gateway, name: name)
        let least: Int = lacksRoutes(of: gateway) ? old?.number("attachedRoutes") ?? 0 : 0
        status["attachedRoutes"] = .integer(Int64(max(least, routes.attachedCounts[counted] ?? 0)))
        return status
    }
}

extension ListenerState {
    fileprivate var refusal: Fault? { listener.refusal ?? conflict ?? clientFault ?? portFault }
}
