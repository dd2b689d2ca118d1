import Basics
import Documents
import Kinds
import NetworkFaults
import Objects
import Views

/// What pods keep failing to reach, as their agents and DNS servers have seen.
extension Examination {
    func checkCalls() {
        let seen = view.observations
        guard !seen.lookups.isEmpty || seen.pods.values.contains(where: { $0.connections != nil })
        else { return }
        let names = Dictionary(grouping: seen.lookups) { $0.subjects.first?.namespace }
        // A finding that already shows a workload's log tells of the same trouble. A route's
        // failure is the other way round: it follows from the calls of its backend.
        var shown: [ObjectID: Handle] = [:]
        for (handle, finding) in found.enumerated() where finding.reason != "RouteFailing" {
            if let pod = finding.log?.pod { shown[pod] = handle }
        }
        for workload in workloads.all where view.isStaying(workload.object) {
            let active = workload.pods.filter { $0.isActive && !$0.spec.hostNetwork }
            let known: Handle? = active.filter(\.isReady).compactMap { shown[$0.id] }.first
            for pod in active {
                for fault in names[pod.status.podIP] ?? [] { checkLookup(fault, by: pod, known) }
                guard let failing = seen.pods[pod.object.uid]?.connections else { continue }
                if !checkObstruction(failing, of: pod), pod.isReady {
                    checkConnections(failing, of: pod, known)
                }
            }
        }
    }

    @discardableResult
    private func report(call finding: Finding, under cause: Handle?) -> Handle {
        let handle = report(finding, under: cause)
        failingCalls[finding.object] = failingCalls[finding.object] ?? handle
        return handle
    }

    private func checkLookup(_ fault: NetworkFault, by pod: Pod, _ known: Handle?) {
        // An earlier pod may have had the address.
        guard let name = fault.subjects.first?.name,
            pod.object.creationTimestamp ?? fault.since <= fault.since
        else { return }
        let home = pod.object.namespace
        let meant = ObjectID.services(namedIn: [name], from: home)
        let service = meant.compactMap { view[$0] }.first
        let lacking: ObjectID? =
            service != nil
            ? nil
            : meant.first { view[ObjectID(.namespace, "", $0.namespace)] != nil } ?? meant.first
        guard pod.isReady else {
            guard let trouble = pod.trouble, witnesses[trouble] === pod else { return }
            let hints: [String] = lacking.map { namesakes(of: $0) } ?? []
            return explain(
                trouble, by: ["it keeps looking up \(name), which does not resolve"] + hints)
        }
        var evidence = ["\(pod.id) keeps asking for it"]
        if let service {
            let id = ObjectID(service)
            evidence.append(outages[id].map { "\(id) \($0.predicate)" } ?? "")
            if let peer = pods(behind: service).first(where: {
                name.hasPrefix($0.object.name + ".")
            }),
                peer.spec.subdomain != id.name
            {
                evidence.append(
                    "\(peer.id) has no name under \(id), because its subdomain or its "
                        + "StatefulSet's serviceName is \"\(peer.spec.subdomain)\"")
            }
        } else if view.isLoaded(.service, in: home) {
            evidence.append(
                "the Services in \(home): \(view.all(.service, in: home).map(\.name).listed)")
        }
        var finding = Finding(
            "LookupFailing", pod.workload.id, "looks up \(name), which does not resolve",
            detail: name, evidence: evidence,
            next: "correct the name, or create its Service; one in another namespace is "
                + "NAME.NAMESPACE",
            sources: [pod.id] + (service.map { [ObjectID($0)] } ?? []),
            related: meant + inputs(of: pod))
        finding.log = pod.mainLog
        if let lacking, view.lacks(lacking) {
            finding.call = FailingCall(
                caller: pod.id, target: lacking, port: nil, obstacle: .missingService)
            // The resolver may have added one of these to what the program asked for.
            let zone = String(name.firstRange(of: ".svc.").map { name[$0.lowerBound...] } ?? ".svc")
            let endings: [String] = [".\(home)" + zone, zone, ""]
            finding.clues = Set(
                endings.filter { name.hasSuffix($0) }.map { String(name.dropLast($0.count)) })
        }
        let cause = service.flatMap { outages[ObjectID($0)]?.cause }
        report(call: finding.observed(since: fault.since), under: cause ?? known)
    }

    /// Reports the failing connections if the objects show what is in their way.
    private func checkObstruction(_ seen: PodObservation.FailingConnections, of pod: Pod) -> Bool {
        var all: [Obstruction] = seen.unanswered.compactMap { peer in
            lookups.addressOwners[peer.address].flatMap {
                obstruction(from: pod, to: $0, port: peer.port)
            }
        }
        // Nothing tells where a refused connection went. A policy does not refuse, but drops.
        if seen.failures > 0, pod.isReady {
            all += dependencies(of: pod).compactMap {
                obstruction(from: pod, to: $0.service, port: $0.port)
            }.filter { $0.call.obstacle != .policy }
        }
        guard let first = all.first, pod.isReady || pod.trouble != nil else { return false }
        let (id, target) = (pod.workload.id, first.call.target)
        let name = target.namespace == id.namespace ? target.description : target.place
        var finding = Finding(
            "ConnectionsFailing", id, "keeps failing to connect to \(name), \(first.clause)",
            detail: "\(first.call.obstacle)", evidence: [first.evidence], next: first.next,
            sources: [pod.id, target] + first.culprits, related: first.context + inputs(of: pod))
        finding.call = first.call
        if first.call.obstacle == .missingPort, let port = first.call.port {
            finding.clues = ["\(port)"]
        }
        let handle = report(
            call: finding.observed(since: view.now.adding(seconds: -seen.seconds)), under: nil)
        if let trouble = pod.trouble, mayFollowFromDependency(trouble) {
            blame(trouble, on: handle)
        }
        return true
    }

    /// Healthy programs also try what is not there, such as IPv6 or an optional collector. That is
    /// a fault if the target is part of the cluster, or if the pod has no connection that works.
    private func checkConnections(
        _ seen: PodObservation.FailingConnections, of pod: Pod, _ known: Handle?
    ) {
        let id = pod.workload.id
        var (evidence, targets): ([String], [ObjectID]) = ([], [])
        var named: [Object] = []
        for peer in seen.unanswered {
            let target = lookups.addressOwners[peer.address]
            let place = target.map { ObjectID($0).place } ?? "\(peer.address)"
            evidence.append("port \(peer.port) of \(place) does not answer \(pod.id)")
            guard let target else { continue }
            targets.append(ObjectID(target))
            evidence += way(to: target, port: peer.port)
        }
        if !seen.unanswered.isEmpty {
            evidence += isolation(of: pod.object, "Egress")
        }
        if seen.failures > 0 {
            evidence.append(
                "\(seen.failures) of the last \(seen.attempts) connections of \(pod.id) were "
                    + "refused or found no route")
            evidence += [strayLoopback(of: pod)?.line].compactMap(\.self)
            named = services(namedBy: pod)
        }
        for service in named {
            let one = ObjectID(service)
            let ports = CoreV1.Service(service).spec.ports.map { "\($0.port)/\($0.protocol)" }
            let state = outages[one]?.predicate ?? "has the ports \(ports.listed)"
            evidence.append("its settings name \(one), which \(state)")
            if outages[one] != nil || firstFinding(about: one) != nil { targets.append(one) }
        }
        let isMost = !seen.unanswered.isEmpty || seen.failures * 4 >= seen.attempts * 3
        guard !targets.isEmpty || isMost && seen.attempts >= 2 && seen.established == 0 else {
            return remark(id, "has connections that keep failing, which it may not need")
        }
        var finding = Finding(
            "ConnectionsFailing", id,
            "keeps failing to connect" + (targets.first.map { " to \($0)" } ?? ""),
            evidence: evidence,
            next: "check the address and port that it calls; see \(pod.id.kubectl("logs"))",
            sources: [pod.id] + targets + named.map { ObjectID($0) })
        finding.log = pod.mainLog
        report(
            call: finding.observed(since: view.now.adding(seconds: -seen.seconds)),
            under: targets.compactMap(firstFinding).first ?? known)
    }

    /// Those that exist, without the pod's own.
    private func services(namedBy pod: Pod) -> [Object] {
        let home = pod.object.namespace
        var seen: Set<ObjectID> = []
        let named: [ObjectID] =
            ObjectID.services(namedBy: pod.spec, from: home)
            + dependencies(of: pod).map { ObjectID($0.service) }
        return named.filter { seen.insert($0).inserted }.compactMap { view[$0] }.prefix(8)
            .filter { service in !pods(behind: service).contains { $0 === pod } }
    }

    /// Where a Service leads, and the policies that stand before the pod.
    private func way(to target: Object, port number: Int64) -> [String] {
        guard target.kind == .service else { return isolation(of: target, "Ingress") }
        let (id, spec) = (ObjectID(target), CoreV1.Service(target).spec)
        guard let port = spec.ports.first(where: { $0.port == number }) else {
            return ["\(id) has no such port"]
        }
        guard let pod = pods(behind: target).first(where: \.isReady) else {
            return spec.selector.isEmpty ? ["\(id) has no selector; check its EndpointSlices"] : []
        }
        let inner = port.targetPort?.stringValue ?? "\(port.targetPort?.intValue ?? number)"
        return ["it leads to port \(inner) of \(pod.id)"] + isolation(of: pod.object, "Ingress")
    }

    /// A line for each of the first policies that isolate the pod in this direction.
    private func isolation(of pod: Object, _ direction: String) -> [String] {
        let lines = view.all(.networkPolicy, in: pod.namespace).compactMap { policy -> String? in
            let spec = NetworkingV1.NetworkPolicy(policy).spec
            let selector = spec.podSelector.ifPresent.map { LabelSelector(stored: $0.json) }
            guard spec.policyTypes.contains(direction), selector?.matches(pod) != false else {
                return nil
            }
            let rules: [JSON] =
                direction == "Egress" ? spec.egress.map(\.json) : spec.ingress.map(\.json)
            let allowed = String(decoding: JSON.array(rules).bytes(), as: UTF8.self)
            return "\(ObjectID(policy)) restricts the \(direction.lowercased()) of "
                + "\(ObjectID(pod)), and allows \(rules.isEmpty ? "nothing" : allowed)"
        }
        return Array(lines.prefix(4))
    }
}
