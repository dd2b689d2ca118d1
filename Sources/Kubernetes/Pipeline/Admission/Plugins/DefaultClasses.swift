import Basics
import Kinds
import Objects
import Pipeline
import Views

/// Gives a new PersistentVolumeClaim or Ingress without a class the newest default class.
struct DefaultClasses: MutatingAdmission {
    func handles(_ request: AdmissionRequest) -> Bool {
        request.creates(.persistentVolumeClaim) || request.creates(.ingress)
    }

    func mutate(
        _ request: inout AdmissionRequest, _ session: AdmissionSession
    ) async throws(APIError) {
        if request.kind == .ingress {
            var ingress = NetworkingV1.Ingress(request.object)
            guard ingress.spec.ingressClassName == nil,
                ingress.metadata.annotations["kubernetes.io/ingress.class"] == nil
            else { return }
            ingress.spec.ingressClassName = newestDefault(
                try await session.list(.ingressClass), prefixes: ["ingressclass"])
            request.object = ingress.json
        } else {
            var claim = CoreV1.PersistentVolumeClaim(request.object)
            guard claim.storageClassForAdmission == nil else { return }
            claim.spec.storageClassName = newestDefault(
                try await session.list(.storageClass),
                prefixes: ["storageclass", "storageclass.beta"])
            request.object = claim.json
        }
    }

    private func newestDefault(_ classes: [Object], prefixes: [String]) -> String? {
        let keys: [String] = prefixes.map { $0 + ".kubernetes.io/is-default-class" }
        var newest: (name: String, created: Int64)?
        for object in classes where keys.contains(where: { object.annotation($0) == "true" }) {
            let created: Int64 = object.creationTimestamp?.seconds ?? 0
            if created > newest?.created ?? .min { newest = (object.name, created) }
        }
        return newest?.name
    }
}
