/// A pod that was admitted under the Pod Security level `baseline` or `restricted`. Nodes do not
/// read Namespaces, so the pod itself says so.
package enum ConfinedPod {
    /// Admission sets it, and no update removes it.
    package static let annotation: String = "martlet.io/confined"
}
