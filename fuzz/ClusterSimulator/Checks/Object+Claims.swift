import Objects
import Views

extension Object {
    /// Whether this pod has a volume of the claim with that name.
    func names(claim: String) -> Bool {
        CoreV1.Pod(self).spec.volumes.contains { $0.persistentVolumeClaim.claimName == claim }
    }
}
