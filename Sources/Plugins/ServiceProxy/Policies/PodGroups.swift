import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// The addresses of the pods that policies name as peers. A group is listed once and then
/// follows changes, so a compilation reads no pod of another host.
struct PodGroups {
    enum Criterion: Hashable {
        case labels(JSON)
        case port(name: String, TransportProtocol)
    }

    struct Member: Equatable {
        let address: IPAddress
        /// The number of the named port, in a group that is chosen by one.
        var port: UInt16 = 0
    }

    private struct Group {
        let member: (Object) -> Member?
        var members: [ObjectReference: Member] = [:]
        var isUsed: Bool = true

        mutating func apply(_ change: Change) -> Bool {
            let new: Member? = change.new.flatMap(member)
            let key: ObjectReference = change.reference
            guard members[key] != new else { return false }
            members[key] = new
            return true
        }
    }

    /// By namespace. Nil stands for all.
    private var groups: [String?: [Criterion: Group]] = [:]

    mutating func members(
        _ criterion: Criterion, in namespace: String?, _ view: ClusterView
    ) -> [Member] {
        groups[namespace]?[criterion]?.isUsed = true
        if let known = groups[namespace]?[criterion] { return Array(known.members.values) }
        var group = Group(member: Self.membership(criterion))
        for pod in namespace.map({ view.all(.pod, in: $0) }) ?? view.all(.pod) {
            group.members[ObjectReference(pod)] = group.member(pod)
        }
        groups[namespace, default: [:]][criterion] = group
        return Array(group.members.values)
    }

    /// Takes a change of a pod. Returns whether a group has changed.
    mutating func apply(_ change: Change) -> Bool {
        var hasChanged: Bool = false
        for namespace: String? in [nil, change.latest.namespace] {
            for criterion in groups[namespace].map({ Array($0.keys) }) ?? []
            where groups[namespace]?[criterion]?.apply(change) == true {
                hasChanged = true
            }
        }
        return hasChanged
    }

    /// Forgets the groups that were not read since the last call.
    mutating func removeUnused() {
        groups = groups.compactMapValues { (all: [Criterion: Group]) -> [Criterion: Group]? in
            let used: [Criterion: Group] = all.filter(\.value.isUsed).mapValues {
                Group(member: $0.member, members: $0.members, isUsed: false)
            }
            return used.isEmpty ? nil : used
        }
    }

    static func membership(_ criterion: Criterion) -> (Object) -> Member? {
        switch criterion {
        case .labels(let selector):
            let matcher = LabelSelector(stored: selector)
            return { pod in
                guard matcher.matches(pod), let address = address(of: pod) else { return nil }
                return Member(address: address)
            }
        case .port(let name, let transport):
            return { pod in
                guard let port = number(of: name, transport, in: pod),
                    let address = address(of: pod)
                else { return nil }
                return Member(address: address, port: port)
            }
        }
    }

    /// A finished pod keeps its address in its status, but another pod may have it by now.
    static func isOnPodNetwork(_ object: Object) -> Bool {
        let pod = CoreV1.Pod(object)
        return !pod.spec.hostNetwork && !["Succeeded", "Failed"].contains(pod.status.phase)
    }

    static func address(of pod: Object) -> IPAddress? {
        isOnPodNetwork(pod) ? IPAddress(routable: CoreV1.Pod(pod).status.podIP) : nil
    }

    private static func number(
        of name: String, _ transport: TransportProtocol, in pod: Object
    ) -> UInt16? {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let ports: [CoreV1.ContainerPort] = (spec.containers + spec.initContainers).flatMap(\.ports)
        return ports.first { $0.name == name && TransportProtocol(field: $0.protocol) == transport }
            .flatMap { UInt16(port: $0.containerPort) }
    }
}
