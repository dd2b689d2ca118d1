import Documents
import NodeResources
public import Objects
import Views

/// The fields of a pod that a runtime does not enforce. Each gets a Warning event.
public enum UnsupportedFields {
    // A rule is a path. Lists on the way are searched, `*` ends a prefix of a name, and `=` names
    // the value that matters; without one, any value that is not empty or false does.
    private static let everywhere: [String] = [
        "ephemeralContainers", "resourceClaims", "resources.limits", "os.name=windows",
        "securityContext.supplementalGroupsPolicy=Strict", "hostUsers=false",
        "containers.volumeDevices", "containers.lifecycle.stopSignal",
        "containers.resources.limits.ephemeral-storage", "containers.resources.limits.hugepages-*",
        "containers.volumeMounts.recursiveReadOnly=Enabled", "containers.env.valueFrom.fileKeyRef",
        "containers.restartPolicyRules.action=RestartAllContainers",
    ]
    private static let withoutContainers: [String] = [
        "hostPID", "hostIPC", "shareProcessNamespace", "runtimeClassName",
        "securityContext.sysctls", "securityContext.seccompProfile",
        "securityContext.appArmorProfile", "securityContext.seLinuxOptions",
        "volumes.emptyDir.sizeLimit", "containers.resources.limits.cpu",
        "containers.resources.limits.memory", "containers.stdin", "containers.tty",
        "containers.securityContext.seccompProfile", "containers.securityContext.appArmorProfile",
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

    /// Paths such as `spec.containers[0].tty`. `started` is the pod as this node first saw it.
    public static func of(
        _ pod: Object, started: Object, isolation: RuntimeHost.Isolation
    ) -> [String] {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        var rules: [String] = everywhere
        if isolation != .containers { rules += withoutContainers }
        if isolation != .containers, !spec.hostNetwork { rules.append("containers.ports.hostPort") }
        if isolation == .unprivileged { rules += withoutRoot }
        var found: [String] = []
        for rule in rules {
            let halves: [Substring] = rule.split(separator: "=")
            let value: Substring? = halves.dropFirst().first
            var names: [Substring] = halves[0].split(separator: ".")
            found += matches(names[...], value, in: spec.json, at: "spec")
            guard names[0] == "containers" else { continue }
            names[0] = "initContainers"
            found += matches(names[...], value, in: spec.json, at: "spec")
        }
        let before: [CoreV1.Container] = CoreV1.Pod(started).spec.allContainers
        for (old, new) in zip(before, spec.allContainers)
        where old.resources.json != new.resources.json {
            found.append("Resizing the resources of the running container \(new.name)")
        }
        return found
    }

    private static func matches(
        _ names: ArraySlice<Substring>, _ value: Substring?, in json: JSON, at path: String
    ) -> [String] {
        guard let name = names.first else {
            if let value { return (json.stringValue ?? json.description) == value ? [path] : [] }
            let empty: [JSON] = [.null, false, 0, "", [], [:]]
            return empty.contains(json) ? [] : [path]
        }
        var found: [String] = []
        for (index, element) in json.elements.enumerated() {
            found += matches(names, value, in: element, at: "\(path)[\(index)]")
        }
        let isPrefix: Bool = name.hasSuffix("*")
        for member in json.objectValue ?? JSONObject()
        where isPrefix ? member.key.hasPrefix(name.dropLast()) : member.key == name {
            found += matches(
                names.dropFirst(), value, in: member.value, at: "\(path).\(member.key)")
        }
        return found
    }
}
