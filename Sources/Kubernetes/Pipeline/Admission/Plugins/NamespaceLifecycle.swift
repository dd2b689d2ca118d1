import Kinds
import Objects
import Pipeline
import Store

/// Objects are created only in active namespaces, and the system namespaces cannot be deleted.
struct NamespaceLifecycle: MutatingAdmission {
    private static let permanent = ["default", "kube-system", "kube-public"]

    var addsCompleteValues: Bool { true }

    func handles(_ request: AdmissionRequest) -> Bool {
        request.kind == .namespace
            ? request.operation == .delete
            : request.operation == .create && request.kind.isNamespaced
    }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        if request.operation == .delete {
            guard Self.permanent.contains(request.name) else { return }
            throw request.forbidden("this namespace may not be deleted")
        }
        let name: String = request.namespace
        guard let namespace = try await session.settings(.namespace, name: name).first else {
            throw .notFound(.namespace, name)
        }
        if namespace.isBeingDeleted {
            throw .namespaceTerminating(request.kind, request.name, namespace: name)
        }
        request.guards.append(.modRevision(key: namespace.key, equals: namespace.revision))
    }
}
