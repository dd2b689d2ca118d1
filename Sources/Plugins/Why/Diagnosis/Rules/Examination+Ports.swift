import Basics
import Documents
import Kinds
import Objects
import PodRules
import Views

/// Compares the ports that Services send to with the sockets that agents have seen.
extension Examination {
    /// A ready pod that does not take the connections of one Service port.
    private struct ClosedPort {
        let pod: Pod
        let number: Int64
        let isOnLoopback: Bool
        let isDeclared: Bool
        /// The program may still be starting.
        let isEarly: Bool
    }

    /// Charts declare ports for features that are switched off, and headless Services often have
    /// a placeholder. Such a port is a fault only if a route leads to it.
    func checkListeners(of service: Object) {
        guard !view.observations.pods.isEmpty else { return }
        let (id, spec) = (ObjectID(service), CoreV1.Service(service).spec)
        let pods = observedPods(behind: service)
        let closed = spec.ports.compactMap { port in
            closedPort(port, among: pods).map { (port, $0) }
        }
        let isUseless = closed.count == spec.ports.count
        for (port, one) in closed {
            if spec.clusterIP == "None", !one.isDeclared, !one.isOnLoopback { continue }
            if isUseless || !one.isDeclared && hasOtherPort(one.pod, than: spec.ports) {
                checkListener(of: port, in: service)
            } else if !one.isEarly {
                remark(id, predicate(one, port))
            }
        }
    }

    /// Whether the pod declares or has opened a port that the Service may have meant.
    private func hasOtherPort(_ pod: Pod, than ports: [CoreV1.ServicePort]) -> Bool {
        let isDeclaring = pod.spec.allContainers.contains { !$0.ports.isEmpty }
        return isDeclaring
            || (listeners(of: pod) ?? []).contains { socket in
                socket.address.isLoopback
                    || !ports.contains {
                        ($0.targetPort?.intValue ?? $0.port) == socket.port
                            && $0.protocol == socket.transport
                    }
            }
    }

    /// Reports a ready pod in which nothing takes the port's connections.
    @discardableResult
    func checkListener(of port: CoreV1.ServicePort, in service: Object) -> Handle? {
        guard !view.observations.pods.isEmpty,
            let closed = closedPort(port, among: observedPods(behind: service))
        else { return nil }
        let (id, pod) = (ObjectID(service), closed.pod)
        guard !closed.isEarly else {
            wait(id, "waits for \(pod.id) to listen on port \(closed.number)", [pod.workload.id])
            return nil
        }
        var finding = Finding(
            closed.isOnLoopback ? "ListensOnLoopback" : "NotListening", id, predicate(closed, port),
            detail: "\(port.port)/\(port.protocol)", evidence: [socketList(of: pod)],
            next: closed.isOnLoopback
                ? "make the program listen on 0.0.0.0"
                : "correct targetPort or the selector with \(id.kubectl("edit")), or the "
                    + "program's port",
            sources: [pod.id.list, pod.workload.id, pod.id], related: inputs(of: pod))
        finding.isObserved = true
        let open: Set<String> = Set((listeners(of: pod) ?? []).map { "\($0.port)" })
        if open.isEmpty { finding.log = pod.mainLog }
        finding.clues =
            closed.isOnLoopback ? ["127.0.0.1", "localhost"] : open.count == 1 ? open : []
        return report(finding, under: pod.trouble)
    }

    /// A line of evidence, which is empty if the pod's sockets are not known or are the host's.
    func socketList(of pod: Pod) -> String {
        guard let all = listeners(of: pod), !pod.spec.hostNetwork else { return "" }
        guard !all.isEmpty else { return "\(pod.id) listens on no port" }
        let place = all.allSatisfy(\.address.isLoopback) ? "only on loopback:" : "on"
        return "\(pod.id) listens \(place) \(all.map(\.description).listed)"
    }

    private func predicate(_ closed: ClosedPort, _ port: CoreV1.ServicePort) -> String {
        let transport = port.protocol == "TCP" ? "" : "\(port.protocol) "
        return "sends port \(port.port) to \(transport)port \(closed.number) of "
            + "\(closed.pod.workload.id), where "
            + (closed.isOnLoopback ? "the program listens only on loopback" : "nothing listens")
    }

    /// Another runtime may have a network stack of its own, which the host does not see.
    func listeners(of pod: Pod) -> [PodObservation.Listener]? {
        let all = view.observations.pods[pod.object.uid]?.listeners
        return all?.isEmpty == true && pod.spec.runtimeClassName != nil ? nil : all
    }

    private func observedPods(behind service: Object) -> [Pod] {
        let id = ObjectID(service)
        if let known = observedBackends[id] { return known }
        let all: [Pod] = pods(behind: service).filter {
            $0.isReady && listeners(of: $0) != nil && !$0.mayRedirectPorts
        }
        observedBackends[id] = all
        return all
    }

    private func closedPort(_ port: CoreV1.ServicePort, among pods: [Pod]) -> ClosedPort? {
        guard port.protocol != "SCTP" else { return nil }
        let target = port.targetPort ?? .integer(port.port)
        let all = pods.compactMap { pod -> ClosedPort? in
            let named = target.stringValue.flatMap { pod.spec.port(named: $0, port.protocol) }
            guard let number = target.intValue ?? named, let sockets = listeners(of: pod) else {
                return nil
            }
            let bound = sockets.filter { $0.port == number && $0.transport == port.protocol }
            guard bound.allSatisfy({ $0.address.isLoopback && "\($0.address)" != pod.status.podIP })
            else { return nil }
            let start = pod.containerStatuses.compactMap(\.state.running.startedAt).max()
            return ClosedPort(
                pod: pod, number: number, isOnLoopback: !bound.isEmpty,
                isDeclared: pod.spec.allContainers.flatMap(\.ports)
                    .contains { $0.containerPort == number },
                isEarly: !hasPassed(sockets.isEmpty ? 60 : 20, since: start))
        }
        return all.first { !$0.isEarly } ?? all.first
    }
}

extension Pod {
    /// With rules of its own, a pod can serve a port on which no socket listens.
    fileprivate var mayRedirectPorts: Bool {
        spec.allContainers.map(\.securityContext).contains {
            $0.privileged == true || $0.capabilities.add.contains { $0.hasSuffix("NET_ADMIN") }
        }
    }
}
