package import Basics
import Documents
import GatewayKinds
import ObjectCache
package import Objects
package import Reconciling

/// Every server writes statuses. They agree on all but a Gateway's addresses and ports. The status
/// of a Gateway with an address of its own is left to the host that announces it.
extension GatewayPlan {
    private static let features: [Substring] = """
        BackendTLSPolicy BackendTLSPolicySANValidation GRPCRoute GRPCRouteNamedRouteRule \
        GRPCRouteRequestHeaderModifier Gateway GatewayAddressEmpty \
        GatewayBackendClientCertificate GatewayFrontendClientCertificateValidation \
        GatewayFrontendClientCertificateValidationInsecureFallback GatewayHTTPListenerIsolation \
        GatewayHTTPSListenerDetectMisdirectedRequests GatewayInfrastructurePropagation \
        GatewayPort8080 GatewayStaticAddresses HTTPRoute \
        HTTPRoute303RedirectStatusCode HTTPRoute307RedirectStatusCode \
        HTTPRoute308RedirectStatusCode HTTPRouteBackendProtocolH2C \
        HTTPRouteBackendProtocolWebSocket HTTPRouteBackendRequestHeaderModification \
        HTTPRouteBackendRequestRedirect HTTPRouteBackendTimeout HTTPRouteBackendURLRewrite \
        HTTPRouteCORS HTTPRouteDestinationPortMatching HTTPRouteHostRewrite \
        HTTPRouteMethodMatching HTTPRouteNamedRouteRule HTTPRouteParentRefPort \
        HTTPRoutePathRedirect HTTPRoutePathRewrite HTTPRoutePortRedirect \
        HTTPRouteQueryParamMatching HTTPRouteRequestMirror HTTPRouteRequestMultipleMirrors \
        HTTPRouteRequestPercentageMirror HTTPRouteRequestTimeout \
        HTTPRouteResponseHeaderModification HTTPRouteRetry HTTPRouteRetryBackendTimeout \
        HTTPRouteRetryConnectionError HTTPRouteSchemeRedirect ReferenceGrant TCPRoute TLSRoute \
        TLSRouteModeMixed TLSRouteModeTerminate UDPRoute
        """.split(separator: " ")

    /// The object with the status that it should have. Nil if it has that, is another controller's,
    /// or depends on something that is not known yet. The plan must be settled.
    package func statusUpdate(for reference: ObjectReference, now: WallTime) -> Object? {
        guard var object = sources[reference]?.transientObject else { return nil }
        let old: JSON = object.json["status"] ?? [:]
        let draft = StatusDraft(old: old, generation: object.generation, now: now)
        let new: JSON?
        switch reference.kind {
        case GatewayAPI.gatewayClass: new = classStatus(reference.name, draft)
        case GatewayAPI.gateway: new = gatewayStatus(reference, draft)
        case GatewayAPI.backendTLSPolicy: new = policyStatus(reference, draft)
        default: new = routeStatus(reference, draft)
        }
        guard let new, new != old else { return nil }
        object.json["status"] = new
        return object
    }

    private func classStatus(_ name: String, _ draft: StatusDraft) -> JSON? {
        guard let refusal = classes[name] else { return nil }
        var status: JSON = draft.with([Condition("Accepted", unless: refusal)], draft.old)
        status["supportedFeatures"] = .array(Self.features.map { ["name": .string(String($0))] })
        return status
    }

    private func routeStatus(_ reference: ObjectReference, _ draft: StatusDraft) -> JSON {
        let outcome: RouteTable.Outcome = routes.outcomes[reference] ?? RouteTable.Outcome()
        let invalid: Fault? = routes.all[reference]?.compiled?.invalid
        let unresolved: Fault? = outcome.unresolved ?? backends.excess(among: outcome.backends)
        let entries: [(JSON, [Condition])] = outcome.attachments.map { attachment in
            let lost = attachment.slots.filter { routes.losers[$0]?.contains(reference) == true }
            let names: String = Set(lost.map(\.hostname)).sorted().joined(separator: ", ")
            let note: String = lost.isEmpty ? "" : "an older route of another kind has \(names)"
            var refusal: Fault? = attachment.refusal
            if !lost.isEmpty, lost == attachment.slots { refusal = Fault("HostnameConflict", note) }
            var conditions: [Condition] = [
                Condition("Accepted", unless: refusal, note: note),
                Condition("ResolvedRefs", unless: unresolved),
            ]
            if refusal == nil, let invalid {
                let cause: Fault = .unsupported("Dropped Rule " + invalid.message)
                conditions.append(Condition("PartiallyInvalid", true, cause))
            }
            return (attachment.parent.json, conditions)
        }
        return draft.shared(list: "parents", key: "parentRef", entries, countMax: 32)
    }

    private func policyStatus(_ reference: ObjectReference, _ draft: StatusDraft) -> JSON? {
        guard let policy = backends.policies[reference] else { return nil }
        var used: [ObjectReference: [BackendPolicy.Target]] = [:]
        for target in policy.targets {
            for gateway in (routes.serviceUses[target.service] ?? [:]).keys {
                used[gateway, default: []].append(target)
            }
        }
        let outcome: BackendPolicy.Outcome = policy.outcome(backends.authorities)
        if outcome.isPending, !used.isEmpty { return nil }
        let entries: [(JSON, [Condition])] = used.sorted { $0.key < $1.key }.map {
            gateway, targets in
            var refusal: Fault? = outcome.refusal
            if let lost = targets.first(where: { backends.winner(for: $0)?.owner !== policy.owner })
            {
                refusal = Fault(
                    "Conflicted", "an older policy targets Service \(lost.service.name)")
            } else if let missing = targets.first(where: { !backends.exists($0) }) {
                refusal = Fault(
                    "TargetNotFound", "Service \(missing.service.name) or its port does not exist")
            }
            var ancestor: JSON = ["group": .string(GatewayAPI.group), "kind": "Gateway"]
            ancestor["namespace"] = .string(gateway.namespace)
            ancestor["name"] = .string(gateway.name)
            let accepted = Condition("Accepted", unless: refusal, note: policy.note)
            return (ancestor, [accepted, Condition("ResolvedRefs", unless: outcome.unresolved)])
        }
        return draft.shared(list: "ancestors", key: "ancestorRef", entries, countMax: 16)
    }

    // MARK: Gateways

    /// A host that lacks a port withdraws its address, and says why only if no other host is left.
    private func gatewayStatus(_ reference: ObjectReference, _ draft: StatusDraft) -> JSON? {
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

    /// Whether this host announces the address of a Gateway.
    func announces(_ reference: ObjectReference) -> Bool {
        host.nodeName != nil && listeners.gatewayStates[reference]?.own?.holder == host.nodeName
    }

    /// The listeners with this host's failures to open their ports. Nil while something is not known
    /// yet, or if another host writes the status.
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
                guard let socket = socket(for: states[index].listener.key, at: address) else { continue }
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

    private func conditions(of gateway: CompiledGateway, _ states: [ListenerState], _ common: GatewayState) -> [Condition] {
        let invalid: [String] = states.filter { $0.refusal != nil }.map(\.listener.name)
        var ignored: [String] = gateway.ignored
        if gateway.hasInfrastructure, common.own == nil { ignored.append("spec.infrastructure") }
        let note: String = ignored.isEmpty ? "" : "without effect: " + ignored.joined(separator: ", ")
        var accepted = Condition("Accepted", unless: refusal(of: gateway), note: note)
        if accepted.isTrue, !invalid.isEmpty {
            let cause = Fault(
                "ListenersNotValid", "not accepted: " + invalid.joined(separator: ", "))
            accepted = Condition("Accepted", invalid.count < states.count, cause)
        }
        let idle: Fault? =
            states.contains { $0.isServing && $0.refusal == nil }
            ? common.own?.fault : Fault("Invalid", "no listener is served")
        return [accepted, Condition("Programmed", unless: idle)]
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
        _ state: ListenerState, of gateway: ObjectReference, _ common: GatewayState, _ draft: StatusDraft
    ) -> JSON {
        let name: String = state.listener.name
        let cause: Fault? = state.refusal ?? state.unresolved
        let idle: Fault? =
            state.isServing && state.refusal == nil
            ? common.own?.fault.map { Fault("Pending", $0.message) } : Fault("Invalid", cause?.message ?? "the Gateway is not accepted")
        let conditions: [Condition] = [
            Condition("Accepted", unless: state.refusal), Condition("Programmed", unless: idle),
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
        let key = RouteTable.ListenerName(gateway: gateway, name: name)
        status["attachedRoutes"] = .integer(Int64(routes.attachedCounts[key] ?? 0))
        return status
    }
}

extension ListenerState {
    fileprivate var refusal: Fault? { listener.refusal ?? conflict ?? clientFault ?? portFault }
}

/// Derives a new status from the stored one.
private struct StatusDraft {
    let old: JSON
    let generation: Int64
    let now: WallTime

    func with(_ conditions: [Condition], _ holder: JSON) -> JSON {
        var result: JSON = holder
        result["conditions"] = Condition.list(
            conditions, after: holder["conditions"], generation: generation, now: now)
        return result
    }

    /// Replaces Martlet's entries in a list that several controllers write.
    func shared(list: String, key: String, _ entries: [(JSON, [Condition])], countMax: Int) -> JSON
    {
        let name: JSON = .string(GatewayAPI.controllerName)
        let earlier: [JSON] = old.items(list).filter { $0["controllerName"] == name }
        let others: [JSON] = old.items(list).filter { $0["controllerName"] != name }
        let own: [JSON] = entries.prefix(max(0, countMax - others.count)).map {
            target, conditions in
            with(
                conditions,
                earlier.first { $0[key] == target } ?? [key: target, "controllerName": name])
        }
        var status: JSON = old
        if own != earlier { status[list] = .array(others + own) }
        return status
    }

    /// Whether two statuses of a Gateway differ at most in their listeners' port messages.
    static func isAlike(_ one: JSON, _ other: JSON) -> Bool {
        func reduced(_ status: JSON) -> JSON {
            var result: JSON = status
            result.updateEach("listeners") { listener in
                guard listener.items("conditions").first?["reason"] == "PortUnavailable" else {
                    return
                }
                listener.updateEach("conditions") { $0["message"] = nil }
            }
            return result
        }
        return reduced(one) == reduced(other)
    }
}
