import Documents
import Objects

/// Warnings for the labels and annotations that Kubernetes has replaced.
extension ValidatedField {
    private static let replacedNodeLabels: [String: String] = [
        "beta.kubernetes.io/arch": "kubernetes.io/arch",
        "beta.kubernetes.io/os": "kubernetes.io/os",
        "beta.kubernetes.io/instance-type": "node.kubernetes.io/instance-type",
        "failure-domain.beta.kubernetes.io/region": "topology.kubernetes.io/region",
        "failure-domain.beta.kubernetes.io/zone": "topology.kubernetes.io/zone",
        "node-role.kubernetes.io/master": "node-role.kubernetes.io/control-plane",
    ]

    /// For a map of the labels that a node must have.
    func warnAboutNodeLabels() {
        for (label, entry) in entries { entry.warnAboutNodeLabel(label) }
    }

    /// For a list whose items each name a node's label in the field `key`.
    func warnAboutNodeLabels(inList list: String, at key: String) {
        for item in self[list].items { item[key].warnAboutNodeLabel(item[key].text) }
    }

    private func warnAboutNodeLabel(_ label: String) {
        if let replacement: String = Self.replacedNodeLabels[label] {
            warn("deprecated; use \(replacement)")
        }
    }

    /// Warns if this object or template has the annotation.
    func warnAboutAnnotation(_ key: String, replacedBy replacement: String) {
        self["metadata"]["annotations"][key: key].present?.warn("deprecated; use \(replacement)")
    }

    /// For a pod or a pod template. A profile's annotation is harmless beside the field for it,
    /// but a pod's containers have got their AppArmor field from the annotation.
    func warnAboutPodAnnotations(isPod: Bool) {
        guard self["metadata"]["annotations"].exists else { return }
        warnAboutAnnotation(
            "scheduler.alpha.kubernetes.io/critical-pod", replacedBy: "priorityClassName")
        for name in ["sysctls", "unsafe-sysctls"] {
            warnAboutAnnotation(
                "security.alpha.kubernetes.io/" + name, replacedBy: "securityContext.sysctls")
        }
        let shared: Field = self["spec"]["securityContext"]
        let seccomp: String = "securityContext.seccompProfile"
        if !shared["seccompProfile"].exists {
            warnAboutAnnotation(ProfileAnnotations.podSeccomp, replacedBy: seccomp)
        }
        for container in self["spec"].allContainers {
            let (name, own): (String, Field) = (
                container["name"].text, container["securityContext"]
            )
            if !own["seccompProfile"].exists {
                warnAboutAnnotation(ProfileAnnotations.containerSeccomp + name, replacedBy: seccomp)
            }
            if isPod || !own["appArmorProfile"].exists, !shared["appArmorProfile"].exists {
                warnAboutAnnotation(
                    ProfileAnnotations.appArmor + name,
                    replacedBy: "securityContext.appArmorProfile")
            }
        }
    }
}
