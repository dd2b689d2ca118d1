import Kinds
import Objects
import Pipeline
import Views

/// Resolves a new pod's PriorityClass.
struct PodPriority: MutatingAdmission {
    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool { request.writes(.pod) }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        if let old = request.old {
            var pod = CoreV1.Pod(request.object)
            let before: CoreV1.PodSpec = CoreV1.Pod(old).spec
            pod.spec.priority = pod.spec.priority ?? before.priority
            pod.spec.preemptionPolicy = pod.spec.preemptionPolicy ?? before.preemptionPolicy
            request.object = pod.json
            return
        }
        let name: String = request.podSpec.priorityClassName
        var chosen = SchedulingV1.PriorityClass()
        if name.isEmpty {
            let classes = try await session.settings(.priorityClass)
                .map { SchedulingV1.PriorityClass($0) }
            chosen = classes.filter(\.globalDefault).min { $0.value < $1.value } ?? chosen
        } else if let value = SystemPriority.classes[name] {
            // These resolve even before their objects exist.
            chosen.value = value
        } else if let found = try await session.object(.priorityClass, name: name) {
            chosen = SchedulingV1.PriorityClass(found)
        } else {
            throw request.forbidden("no PriorityClass with name \(name) was found")
        }
        if let given = request.podSpec.priority, given != chosen.value {
            throw request.forbidden(
                "spec.priority is \(given), but the pod's PriorityClass gives \(chosen.value)")
        }
        let policy: String = chosen.preemptionPolicy ?? "PreemptLowerPriority"
        if let given = request.podSpec.preemptionPolicy, given != policy {
            throw request.forbidden(
                "spec.preemptionPolicy is \(given), but the pod's PriorityClass gives \(policy)")
        }
        request.updatePodSpec { spec in
            if name.isEmpty { spec.priorityClassName = chosen.metadata.name }
            spec.priority = chosen.value
            spec.preemptionPolicy = policy
        }
    }
}

/// The built-in PriorityClasses cannot be deleted.
struct SystemPriorityProtection: ValidatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool {
        request.kind == .priorityClass && request.operation == .delete
            && SystemPriority.classes[request.name] != nil
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        throw request.forbidden("this is a system priority class and cannot be deleted")
    }
}

/// At most one PriorityClass is the global default.
struct SingleDefaultPriority: ValidatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool {
        request.writes(.priorityClass) && SchedulingV1.PriorityClass(request.object).globalDefault
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        for other in try await session.list(.priorityClass)
        where other.name != request.name && SchedulingV1.PriorityClass(other).globalDefault {
            throw request.forbidden("PriorityClass \(other.name) is already the global default")
        }
    }
}
