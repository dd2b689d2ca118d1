import Diagnosis
import Documents
import Kinds
import Objects
import PodRules
import Views

/// What a trial cannot know about the programs in pods.
extension Assumptions {
    /// The operators that would react, although the change names none of their custom resources.
    var idleOperators: [JSON] {
        let lost: [Object] = before.all(.pod).filter { pod in
            let later = after[ObjectID(pod)]
            return pod.isReady && (later?.uid != pod.uid || later?.isReady != true)
        }
        var seen: Set<String> = []
        let owned: [JSON] = (written.compactMap { before[$0] } + lost).compactMap { object in
            guard let (part, owner) = customOwner(of: object), seen.insert(owner.uid).inserted
            else {
                return nil
            }
            return part.warning(
                "no operator acts for \(owner.kind.lowercased())/\(owner.name), which owns "
                    + ObjectID(part).place)
        }
        let byNamespace = Dictionary(grouping: lost, by: \.namespace)
        let steered: [Object] = before.all(.service).filter { service in
            after[ObjectID(service)] != nil
                && byNamespace[service.namespace].map { isSteered(service, to: $0) } == true
        }
        return owned
            + steered.map {
                $0.warning("no operator acts to lead \(ObjectID($0).place) to another pod")
            }
    }

    /// The target ports that the change brings, and that pods with declared ports do not declare.
    var newTargetPorts: [JSON] {
        func targets(_ service: Object?) -> [Int64] {
            CoreV1.Service(service?.json ?? .null).spec.ports.compactMap { $0.targetPort?.intValue }
        }
        return written.filter { $0.kind == .service }.flatMap { id -> [JSON] in
            guard let service = after[id] else { return [] }
            let declared = Set(
                after.all(.pod, in: id.namespace).filter { Self.selects(service, $0) }
                    .flatMap { CoreV1.Pod($0).spec.allContainers }.flatMap(\.ports).map(
                        \.containerPort))
            guard !declared.isEmpty else { return [] }
            return Set(targets(service)).subtracting(targets(before[id])).subtracting(declared)
                .sorted().map {
                    service.warning(
                        "the pods of \(id.place) listen on port \($0), which they do not declare")
                }
        }
    }

    /// Follows built-in controllers upwards, as from a pod to its ReplicaSet and its Deployment.
    private func customOwner(of object: Object) -> (Object, OwnerReference)? {
        var part = object
        for _ in 0..<3 {
            guard let owner = part.controllerOwner ?? part.ownerReferences.first else { return nil }
            guard let kind = Kinds.find(apiVersion: owner.apiVersion, kind: owner.kind),
                kind.custom == nil
            else { return (part, owner) }
            guard let above = before[ObjectID(kind, part.namespace, owner.name)] else { return nil }
            part = above
        }
        return nil
    }

    /// Whether a program has led the Service to one of these pods, by writing its endpoints or a
    /// label that the pod's template lacks.
    private func isSteered(_ service: Object, to pods: [Object]) -> Bool {
        let keys = CoreV1.Service(service).spec.selector.keys
        guard !keys.isEmpty else {
            let addresses = Set(
                before.all(.endpointSlice, in: service.namespace)
                    .filter { $0.label("kubernetes.io/service-name") == service.name }
                    .flatMap { DiscoveryV1.EndpointSlice($0).endpoints }.flatMap(\.addresses))
            return pods.contains { addresses.contains(CoreV1.Pod($0).status.podIP) }
        }
        return pods.contains { pod in
            guard Self.selects(service, pod), let owner = pod.controllerOwner,
                let kind = Kinds.find(apiVersion: owner.apiVersion, kind: owner.kind),
                let controller = before[ObjectID(kind, pod.namespace, owner.name)]
            else { return false }
            return keys.contains { pod.hasRuntimeLabel($0, under: controller) }
        }
    }

    private static func selects(_ service: Object, _ pod: Object) -> Bool {
        let selector = CoreV1.Service(service).spec.selector
        return !selector.isEmpty && selector.allSatisfy { pod.label($0.key) == $0.value }
    }
}
