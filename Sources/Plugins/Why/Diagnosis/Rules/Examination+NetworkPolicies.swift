import AddressRecords
import Basics
import Documents
import Kinds
import Objects
import Views

/// The NetworkPolicies that isolate a pod, none of which allows a connection.
struct PolicyRefusal {
    static let admitted: PolicyRefusal = PolicyRefusal(policies: [], evidence: "")

    /// The first comes nearest to allowing it.
    let policies: [ObjectID]
    /// What that one allows instead.
    let evidence: String
}

extension Examination {
    /// Where a connection arrives, after a Service has translated its port.
    private struct Arrival {
        let pod: Pod
        let number: Int64
        let transport: String

        /// Nil if the pod does not declare the named port.
        init?(at pod: Pod, port: JSON, _ transport: String) {
            guard let number = pod.number(of: port, transport) else { return nil }
            (self.pod, self.number, self.transport) = (pod, number, transport)
        }

        func isCovered(by allowed: NetworkingV1.NetworkPolicyPort) -> Bool {
            guard allowed.protocol ?? "TCP" == transport else { return false }
            guard let named = allowed.port else { return true }
            guard let first = pod.number(of: named, transport) else { return false }
            return first <= number && number <= allowed.endPort ?? first
        }
    }

    static let proxyDescription: String =
        "pods with \(LabelSelector(equalTo: IngressIdentity.labels)) in "
        + IngressIdentity.namespace

    /// It has no policies if the ingress proxy can reach one of the Service's pods.
    func refusalOfProxy(at port: CoreV1.ServicePort, of service: Object) -> PolicyRefusal {
        let namespace = service.namespace
        guard view.isLoaded(.pod, in: namespace), lookups.networkPolicies[namespace] != nil else {
            return .admitted
        }
        var first: PolicyRefusal?
        for pod in pods(behind: service) {
            let target: JSON = port.targetPort ?? .integer(port.port)
            guard let arrival = Arrival(at: pod, port: target, port.protocol) else { continue }
            let one = refusal("Ingress", of: pod, labels: pod.object.labels, arrival) {
                mayBeProxy($0, in: namespace) ? nil : "only other clients than the proxy"
            }
            guard let one else { return .admitted }
            first = first ?? one
        }
        return first ?? .admitted
    }

    /// Nil unless it is known that no TCP connection gets from one pod to this port of the other.
    func refusal(from caller: Pod, to callee: Pod, port: JSON) -> PolicyRefusal? {
        guard !callee.spec.hostNetwork, !caller.spec.hostNetwork,
            let arrival = Arrival(at: callee, port: port, "TCP")
        else { return nil }
        let outgoing = refusal("Egress", of: caller, labels: caller.intendedLabels, arrival) {
            miss(of: $0, in: caller.object.namespace, callee)
        }
        return outgoing
            ?? refusal("Ingress", of: callee, labels: callee.intendedLabels, arrival) {
                miss(of: $0, in: callee.object.namespace, caller)
            }
    }

    /// The same for a destination that is not a pod, such as the API.
    func refusal(ofLeaving caller: Pod) -> PolicyRefusal? {
        refusal("Egress", of: caller, labels: caller.intendedLabels, nil) {
            $0.ipBlock.exists ? nil : "only pods, but this address needs an ipBlock"
        }
    }

    /// - Parameter miss: what a peer allows instead of the other end, or nil if it may allow that.
    private func refusal(
        _ direction: String, of pod: Pod, labels: [String: String], _ arrival: Arrival?,
        miss: (NetworkingV1.NetworkPolicyPeer) -> String?
    ) -> PolicyRefusal? {
        let namespace = pod.object.namespace
        guard view.isLoaded(.networkPolicy, in: namespace), !pod.spec.hostNetwork else {
            return nil
        }
        var isolating: [ObjectID] = []
        var nearest: (distance: Int, policy: ObjectID, allowed: String)?
        for (object, selector) in lookups.networkPolicies[namespace] ?? []
        where selector.matches({ labels[$0] }) {
            let (id, spec) = (ObjectID(object), NetworkingV1.NetworkPolicy(object).spec)
            guard spec.policyTypes.contains(direction) else { continue }
            isolating.append(id)
            func note(_ distance: Int, _ allowed: String) {
                if distance < nearest?.distance ?? .max { nearest = (distance, id, allowed) }
            }
            note(3, "nothing")
            let rules: [([NetworkingV1.NetworkPolicyPort], [NetworkingV1.NetworkPolicyPeer])] =
                direction == "Egress"
                ? spec.egress.map { ($0.ports, $0.to) } : spec.ingress.map { ($0.ports, $0.from) }
            for (ports, peers) in rules {
                let misses: [String] = peers.compactMap(miss)
                let other: String? = misses.count == peers.count ? misses.first : nil
                if let arrival, !ports.isEmpty, !ports.contains(where: arrival.isCovered) {
                    note(
                        other == nil ? 0 : 2,
                        "only port \(ports.map(\.text).listed), but the connection arrives at "
                            + "port \(arrival.number) of the pod")
                } else if let other {
                    note(1, other)
                } else {
                    return nil
                }
            }
        }
        guard let nearest else { return nil }
        let stray: String? =
            nearest.distance == 3 ? strayPolicy(direction, labels, in: namespace) : nil
        return PolicyRefusal(
            policies: [nearest.policy] + isolating.filter { $0 != nearest.policy }.prefix(7),
            evidence: "\(nearest.policy) restricts the \(direction.lowercased()) of \(pod.id), "
                + "and allows \(nearest.allowed)" + (stray.map { "; \($0)" } ?? ""))
    }

    /// Describes an allowing policy that selects no pod, but nearly one with these labels.
    private func strayPolicy(_ direction: String, _ labels: [String: String], in namespace: String)
        -> String?
    {
        for (object, selector) in (lookups.networkPolicies[namespace] ?? []).prefix(32) {
            let spec = NetworkingV1.NetworkPolicy(object).spec
            guard !(direction == "Egress" ? spec.egress.isEmpty : spec.ingress.isEmpty),
                let misfit = NearMiss.misfit(of: labels, selector), misfit.closeness > 0,
                workloads.pods.select(selector, in: namespace).isEmpty
            else { continue }
            return "\(ObjectID(object)) does not select the pod, which \(misfit.predicate)"
        }
        return nil
    }

    private func miss(of peer: NetworkingV1.NetworkPolicyPeer, in home: String, _ pod: Pod)
        -> String?
    {
        if let block = IPNetwork(peer.ipBlock.cidr) {
            let holes = peer.ipBlock.except.compactMap { IPNetwork($0) }
            let addresses = pod.status.podIPs.compactMap { IPAddress($0.ip) }
            let isInside: Bool = addresses.contains { address in
                block.contains(address) && !holes.contains { $0.contains(address) }
            }
            return isInside || addresses.isEmpty
                ? nil : "only \(peer.ipBlock.cidr), which leaves out \(pod.id)"
        }
        if let pods = peer.podSelector.ifPresent.map({ LabelSelector(stored: $0.json) }),
            let misfit = NearMiss.misfit(of: pod.intendedLabels, pods)
        {
            return "only other pods: \(pod.id) \(misfit.predicate)"
        }
        let name = pod.object.namespace
        guard peer.namespaceSelector.exists else {
            return name == home ? nil : "only pods in \(home), as it has no namespaceSelector"
        }
        if maySelect(peer.namespaceSelector.json, namespace: name) { return nil }
        let id = ObjectID(.namespace, "", name)
        let misfit = view[id].flatMap {
            NearMiss.misfit(of: $0.labels, LabelSelector(stored: peer.namespaceSelector.json))
        }
        return "only other namespaces: \(id) \(misfit?.predicate ?? "is not selected")"
    }

    /// True also where the view cannot tell.
    private func mayBeProxy(_ peer: NetworkingV1.NetworkPolicyPeer, in namespace: String) -> Bool {
        if let block = IPNetwork(peer.ipBlock.cidr) {
            let holes = peer.ipBlock.except.compactMap { IPNetwork($0) }
            return !view.isLoaded(.node)
                || lookups.hostAddresses.contains { address in
                    block.contains(address) && !holes.contains { $0.contains(address) }
                }
        }
        if let pods = peer.podSelector.ifPresent,
            !LabelSelector(stored: pods.json).matches({ IngressIdentity.labels[$0] })
        {
            return false
        }
        guard peer.namespaceSelector.exists else { return namespace == IngressIdentity.namespace }
        return maySelect(peer.namespaceSelector.json, namespace: IngressIdentity.namespace)
    }

    /// Of a namespace that is not in the view, only the label with its name is known.
    func maySelect(_ json: JSON?, namespace name: String) -> Bool {
        let selector = LabelSelector(stored: json)
        if let namespace = view[ObjectID(.namespace, "", name)] {
            return selector.matches(namespace)
        }
        return selector.requirements.allSatisfy {
            $0.key != "kubernetes.io/metadata.name" || $0.matches(name)
        }
    }
}

extension Pod {
    /// For a port's number or name.
    fileprivate func number(of port: JSON, _ transport: String) -> Int64? {
        port.intValue ?? port.stringValue.flatMap { spec.port(named: $0, transport) }
    }
}

extension NetworkingV1.NetworkPolicyPort {
    fileprivate var text: String {
        let first: String = port?.stringValue ?? port?.intValue.map { "\($0)" } ?? "any"
        let transport: String = self.protocol ?? "TCP"
        return first + (endPort.map { "-\($0)" } ?? "")
            + (transport == "TCP" ? "" : "/\(transport)")
    }
}
