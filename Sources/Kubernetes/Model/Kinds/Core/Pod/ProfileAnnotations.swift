import Documents
import Objects

/// The annotations that chose AppArmor and seccomp profiles before there were fields for them.
enum ProfileAnnotations {
    static let appArmor: String = "container.apparmor.security.beta.kubernetes.io/"
    static let containerSeccomp: String = "container.seccomp.security.alpha.kubernetes.io/"
    static let podSeccomp: String = "seccomp.security.alpha.kubernetes.io/pod"

    /// The field value that an annotation's value stands for; nil if there is none.
    static func profile(_ text: String, isSeccomp: Bool) -> JSON? {
        let local: String = "localhost/"
        if text == "unconfined" { return ["type": "Unconfined"] }
        if text == "runtime/default" || (isSeccomp && text == "docker/default") {
            return ["type": "RuntimeDefault"]
        }
        guard text.hasPrefix(local) else { return nil }
        let name = String(text.dropFirst(local.count))
        return ["type": "Localhost", "localhostProfile": .string(name)]
    }

    /// Gives the containers of a new pod the fields for their AppArmor annotations. Nodes read
    /// only the fields.
    static func copyToFields(_ pod: inout JSON) {
        guard let annotations: JSON = pod.path("metadata", "annotations"),
            annotations.objectValue?.contains(where: { $0.key.hasPrefix(appArmor) }) == true,
            pod.path("spec", "os", "name") != "windows"
        else { return }
        let shared: JSON? = pod.path("spec", "securityContext", "appArmorProfile")
        pod.update("spec") { spec in
            for list in Field.containerLists {
                spec.updateEach(list) { container in
                    let text: String = annotations.text(at: appArmor + container.text(at: "name"))
                    guard container.path("securityContext", "appArmorProfile") == nil,
                        let own: JSON = profile(text, isSeccomp: false), own != shared,
                        own["localhostProfile"] != "",
                        TextRules.trimmed(own.text(at: "localhostProfile")).isEmpty
                    else { return }
                    container.set(own, at: "securityContext", "appArmorProfile")
                }
            }
        }
    }
}

extension ValidatedField {
    /// Checks the profiles that the annotations of a pod or a template name.
    func checkProfileAnnotations(_ spec: Field) {
        var containers: Set<String>?
        for key in keys {
            let text: String = json.text(at: key)
            if key == ProfileAnnotations.podSeccomp
                || key.hasPrefix(ProfileAnnotations.containerSeccomp)
            {
                guard let profile = ProfileAnnotations.profile(text, isSeccomp: true) else {
                    self[key].invalid("must be a valid seccomp profile")
                    continue
                }
                self[key].holding(text: profile.text(at: "localhostProfile"))
                    .optional(TextRules.relativePath)
            } else if key.hasPrefix(ProfileAnnotations.appArmor) {
                let name = String(key.dropFirst(ProfileAnnotations.appArmor.count))
                containers = containers ?? Set(spec.allContainers.map { $0["name"].text })
                if containers?.contains(name) != true {
                    self[key: key].holding(text: name).invalid("container not found")
                }
                if !text.isEmpty, ProfileAnnotations.profile(text, isSeccomp: false) == nil {
                    self[key: key].invalid("must be runtime/default, unconfined or localhost/NAME")
                }
            }
        }
    }

    /// In a new pod, a profile's field and its annotation must agree.
    func checkProfilesAgree() {
        guard let annotations: JSON = json.path("metadata", "annotations") else { return }
        func compare(_ field: Field, _ key: String, isSeccomp: Bool) {
            guard field.exists, let text: String = annotations[key]?.stringValue else { return }
            let named: JSON? = ProfileAnnotations.profile(text, isSeccomp: isSeccomp)
            let differing: String? = ["type", "localhostProfile"].first {
                field[$0].differs(from: named?[$0])
            }
            if let differing { field[differing].forbidden("must match the annotation \(key)") }
        }
        let shared: Field = self["spec"]["securityContext"]
        compare(shared["seccompProfile"], ProfileAnnotations.podSeccomp, isSeccomp: true)
        for container in self["spec"].allContainers {
            let (name, context) = (container["name"].text, container["securityContext"])
            compare(
                context["seccompProfile"], ProfileAnnotations.containerSeccomp + name,
                isSeccomp: true)
            let own: Field = context["appArmorProfile"]
            compare(
                own.exists ? own : own.holding(shared["appArmorProfile"].json),
                ProfileAnnotations.appArmor + name, isSeccomp: false)
        }
    }
}
