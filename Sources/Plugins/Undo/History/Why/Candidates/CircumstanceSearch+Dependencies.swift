package import Diagnosis
import Kinds
package import Objects
import Views

extension CircumstanceSearch {
    /// Whether the last pod that worked started and ran while the finding's `dependency` had no
    /// ready pod. False if the history does not show that.
    package func hasWorkedWithoutDependency(_ finding: Finding) async throws(APIError) -> Bool {
        guard let id = finding.dependency, view.isLoaded(.pod, in: id.namespace),
            let failure = PodFailure(finding),
            let worked = try await lastSuccess(before: finding.since ?? view.now, failure)
        else { return false }
        for revision in [worked.started, try await past.revision(at: worked.time)] {
            guard revisions.contains(revision) else { return false }
            guard let service = try await past.objects(id, at: revision).first else { continue }
            let labels: [String: String] = CoreV1.Service(service).spec.selector
            let selector = LabelSelector(equalTo: labels)
            let pods: [Object] = try await past.objects(ObjectID(.pod, id.namespace), at: revision)
            if labels.isEmpty || pods.contains(where: { selector.matches($0) && $0.isReadyPod }) {
                return false
            }
        }
        return true
    }
}

extension Object {
    fileprivate var isReadyPod: Bool {
        CoreV1.Pod(self).status.conditions.contains { $0.type == "Ready" && $0.status == "True" }
    }
}
