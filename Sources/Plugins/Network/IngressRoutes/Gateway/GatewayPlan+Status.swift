package import Basics
import Documents
import GatewayKinds
import ObjectCache
package import Objects
package import Reconciling

/// Every server writes statuses. They agree on all but a Gateway's addresses and ports. The status
/// of a Gateway with an address of its own is left to the host that announces it.
extension GatewayPlan: Reconciler {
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
        HTTPRouteRetryConnectionError HTTPRouteSchemeRedirect ListenerSet \
        ReferenceGrant TCPRoute TLSRoute \
        TLSRouteModeMixed TLSRouteModeTerminate UDPRoute
        """.split(separator: " ")

    package var component: String { "martlet-gateway" }

    package var observedKinds: [ResourceKind]? { Self.kinds }

    /// It marks nothing: a status is due only once the proxy has the new routes, and
    /// `takeStaleStatuses` then names it.
    package mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        var whole: Change = change
        // The changes that fill a view come without their cached form.
        if whole.cachedNew == nil { whole.cachedNew = view.entry(change.reference) }
        apply(whole)
    }

    /// It writes nothing if the status is right, is another controller's, or depends on something
    /// that is not known yet. `settle` must have followed the last change.
    package func reconcile(_ reference: ObjectReference, _ context: inout ReconcileContext) -> Plan
    {
        var plan = Plan()
        guard !withholdsStatus(of: reference), let object = sources[reference]?.transientObject
        else { return plan }
        let old: JSON = object.json["status"] ?? [:]
        let draft = StatusDraft(old: old, generation: object.generation, now: context.now)
        let new: JSON?
        switch reference.kind {
        case GatewayAPI.gatewayClass: new = classStatus(reference.name, draft)
        case GatewayAPI.gateway: new = gatewayStatus(reference, draft)
        case GatewayAPI.listenerSet: new = setStatus(reference, draft)
        case GatewayAPI.backendTLSPolicy: new = policyStatus(reference, draft)
        default: new = routeStatus(reference, draft)
        }
        guard let new, new != old else { return plan }
        var json: JSON = object.json
        json["status"] = new
        plan.update(object, to: json)
        return plan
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
            var ancestor: JSON = [
                "group": .string(GatewayAPI.group), "kind": .string(gateway.kind.kind),
            ]
            ancestor["namespace"] = .string(gateway.namespace)
            ancestor["name"] = .string(gateway.name)
            let accepted = Condition("Accepted", unless: refusal, note: policy.note)
            return (ancestor, [accepted, Condition("ResolvedRefs", unless: outcome.unresolved)])
        }
        return draft.shared(list: "ancestors", key: "ancestorRef", entries, countMax: 16)
    }
}

/// Derives a new status from the stored one.
struct StatusDraft {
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
