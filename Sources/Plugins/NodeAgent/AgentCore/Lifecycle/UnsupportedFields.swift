import Documents
public import Objects
import Views

/// The fields of a pod that a runtime does not enforce.
public enum UnsupportedFields {
    // A rule is a path. Lists on the way are searched, `*` ends a prefix, and `=` names
    // the value that matters; without one, any value that is not empty or false does.
    private static let everywhere: [String] = [
        "schedulingGroup", "os.name=windows", "resources.claims", "resources.limits.hugepages-*",
        "containers.resources.limits.hugepages-*", "containers.lifecycle.stopSignal",
        "volumes.projected.sources.clusterTrustBundle", "volumes.projected.sources.podCertificate",
    ]
    private static let volumeMembers: Set<String> = [
        "name", "emptyDir", "hostPath", "secret", "configMap", "downwardAPI", "projected",
        "persistentVolumeClaim", "ephemeral", "image", "csi", "nfs",
    ]
    private static let withoutContainers: [String] = [
        "resources.limits.cpu", "resources.limits.memory",
        "containers.resources.limits.ephemeral-storage", "containers.targetContainerName",
        "hostPID", "hostIPC", "shareProcessNamespace", "runtimeClassName",
        "securityContext.sysctls", "securityContext.seccompProfile.type=Localhost",
        "securityContext.appArmorProfile", "securityContext.seLinuxOptions",
        "volumes.emptyDir.sizeLimit", "containers.resources.limits.cpu",
        "containers.resources.limits.memory",
        "containers.securityContext.seccompProfile.type=Localhost",
        "containers.securityContext.appArmorProfile",
        "containers.securityContext.seLinuxOptions",
        "containers.securityContext.procMount=Unmasked",
        "containers.securityContext.allowPrivilegeEscalation",
        "containers.volumeMounts.mountPropagation=HostToContainer",
    ]
    private static let withoutRoot: [String] = [
        "hostname", "hostnameOverride", "hostAliases", "dnsConfig", "securityContext.fsGroup",
        "securityContext.supplementalGroups", "volumes.emptyDir.medium",
        "containers.securityContext.readOnlyRootFilesystem",
        "containers.securityContext.capabilities.add", "containers.volumeMounts.subPath*",
    ]
    /// Confinement that Pod Security takes for granted, and that only containers provide.
    private static let confinement: [String] =
        ["hostUsers=false"]
        + ["securityContext", "containers.securityContext"].flatMap { context in
            [
                "seccompProfile.type=Localhost", "appArmorProfile.type=Localhost",
                "appArmorProfile.type=RuntimeDefault",
            ].map { "\(context).\($0)" }
        }

    /// Paths such as `spec.containers[0].tty`.
    public static func of(
        _ pod: Object, isolation: RuntimeIsolation, features: RuntimeFeatures = RuntimeFeatures()
    ) -> [String] {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        var rules: [String] = everywhere + missing(from: features)
        if isolation != .containers { rules += withoutContainers }
        if isolation != .containers, !spec.hostNetwork { rules.append("containers.ports.hostPort") }
        if isolation == .unprivileged { rules += withoutRoot }
        var found: [String] = []
        for (index, volume) in spec.volumes.enumerated() {
            for key in volume.json.objectValue?.keys ?? [] where !volumeMembers.contains(key) {
                found.append("spec.volumes[\(index)].\(key)")
            }
            if isolation != .unprivileged, !["", "Memory"].contains(volume.emptyDir.medium) {
                found.append("spec.volumes[\(index)].emptyDir.medium")
            }
        }
        if features.ignoresSELinux {
            // A container without a label is as unconfined as this type asks for.
            let rules: [String] = ["securityContext", "containers.securityContext"].map {
                $0 + ".seLinuxOptions"
            }
            let unconfined: [String] = matches(rules.map { $0 + ".type=spc_t" }, in: spec)
            found += matches(rules, in: spec).filter { !unconfined.contains($0 + ".type") }
        }
        return found + matches(rules, in: spec)
    }

    /// The fields that Pod Security relies on and the process runtime does not enforce.
    static func unenforcedConfinement(of pod: Object) -> [String] {
        matches(confinement, in: CoreV1.Pod(pod).spec)
    }

    private static func matches(_ rules: [String], in spec: CoreV1.PodSpec) -> [String] {
        var found: [String] = []
        for rule in rules {
            let halves: [Substring] = rule.split(separator: "=")
            let value: Substring? = halves.dropFirst().first
            var names: [Substring] = halves[0].split(separator: ".")
            found += matches(names[...], value, in: spec.json, at: "spec")
            guard names[0] == "containers" else { continue }
            for list: Substring in ["initContainers", "ephemeralContainers"] {
                names[0] = list
                found += matches(names[...], value, in: spec.json, at: "spec")
            }
        }
        return found
    }

    private static func missing(from features: RuntimeFeatures) -> [String] {
        var rules: [String] = []
        if !features.handlers.contains(where: \.hasUserNamespaces) {
            rules.append("hostUsers=false")
        }
        if !features.handlers.contains(where: \.hasRecursiveReadOnly) {
            rules.append("containers.volumeMounts.recursiveReadOnly=Enabled")
        }
        if !features.hasStrictGroups {
            rules.append("securityContext.supplementalGroupsPolicy=Strict")
        }
        return rules
    }

    private static func fits(_ text: String, _ pattern: Substring) -> Bool {
        pattern.hasSuffix("*") ? text.hasPrefix(pattern.dropLast()) : text == pattern
    }

    private static func matches(
        _ names: ArraySlice<Substring>, _ value: Substring?, in json: JSON, at path: String
    ) -> [String] {
        guard let name = names.first else {
            if let value { return fits(json.stringValue ?? json.description, value) ? [path] : [] }
            let empty: [JSON] = [.null, false, 0, "", [], [:]]
            return empty.contains(json) ? [] : [path]
        }
        var found: [String] = []
        for (index, element) in json.elements.enumerated() {
            found += matches(names, value, in: element, at: "\(path)[\(index)]")
        }
        for member in json.objectValue ?? JSONObject()
        where fits(member.key, name) {
            found += matches(
                names.dropFirst(), value, in: member.value, at: "\(path).\(member.key)")
        }
        return found
    }
}
