import Basics
import Documents
import Kinds
import Objects
import Pipeline
import Views

extension ResourceService {
    /// `POST pods/NAME/binding` and `POST bindings`: gives a pod its node, once.
    func bind(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let (body, warnings) = try context.decodeBody(apiVersion: "v1", kind: "Binding")
        var binding = Object(kind: .binding, json: body)
        if binding.name.isEmpty { binding.metadata["name"] = .string(context.info.name) }
        try context.checkIdentity(of: binding.json)
        let target = CoreV1.ObjectReference(body["target"] ?? .null)
        var errors: [FieldError] = [.required("target.name")]
        if !target.name.isEmpty {
            errors = NameRules.dnsSubdomain(target.name).map {
                .invalid("target.name", target.name, $0)
            }
        }
        if !target.kind.isEmpty, target.kind != "Node" {
            errors.append(.notSupported("target.kind", target.kind, ["Node"]))
        }
        guard errors.isEmpty else { throw .invalid(.binding, binding.name, errors) }
        _ = try await pipeline.update(
            .pod, namespace: context.namespace, name: binding.name, subresource: .binding,
            try context.writeOptions()
        ) { old throws(APIError) in
            try Self.checkVersionAndUID(of: body, against: old)
            return try Self.bound(old, to: target.name, by: binding)
        }
        return APIResponse.created.warning(warnings)
    }

    private static func bound(
        _ old: Object, to node: String, by binding: Object
    ) throws(APIError) -> JSON {
        func conflict(_ reason: String) -> APIError {
            .conflict(.pod, old.name, "pod \(old.name) \(reason)")
        }
        var pod = CoreV1.Pod(old)
        if old.isBeingDeleted { throw conflict("is being deleted, cannot be assigned to a host") }
        guard pod.spec.nodeName.isEmpty else {
            throw conflict("is already assigned to node \"\(pod.spec.nodeName)\"")
        }
        guard pod.spec.schedulingGates.isEmpty else { throw conflict("still has scheduling gates") }
        pod.spec.nodeName = node
        pod.status.nominatedNodeName = ""
        pod.metadata.annotations.merge(binding.annotations) { _, new in new }
        // Admission checks these: see `PodTopologyLabels`.
        pod.metadata.labels.merge(binding.labels) { _, new in new }
        pod.raiseCondition("PodScheduled", now: .now())
        return pod.json
    }
}

extension CoreV1.Pod {
    mutating func raiseCondition(
        _ type: String, reason: String = "", message: String = "", now: WallTime
    ) {
        var condition = CoreV1.PodCondition()
        condition.type = type
        condition.status = "True"
        condition.lastTransitionTime = now
        condition.reason = reason
        condition.message = message
        status.conditions = status.conditions.filter { $0.type != type } + [condition]
    }
}
