import Documents
import Objects

extension ValidatedField {
    private static let probes: [String] = ["livenessProbe", "readinessProbe", "startupProbe"]

    /// Checks the containers and volumes of a pod spec.
    func checkContainers(_ all: [Field]) {
        let volumes: JSONObject = self["volumes"].checkVolumes()
        self["containers"].require()
        var names = SeenValues()
        for container in all {
            container["name"].requireUnique(NameRules.dnsLabel, in: &names)
            container.checkContainer(pod: self, volumes: volumes)
        }
        let regular: [Field] =
            all.count == self["containers"].json.elements.count ? all : self["containers"].items
        Self.checkHostPorts(regular)
        for container in regular {
            container.checkProbesAndHooks(pod: self)
            guard self["hostNetwork"].isTrue else { continue }
            for port in container["ports"].items
            where ![0, port["containerPort"].number].contains(port["hostPort"].number) {
                port["hostPort"].invalid("must equal containerPort on the host network")
            }
        }
        for container in self["initContainers"].items {
            Self.checkHostPorts([container])
            if container["restartPolicy"].text == "Always" {
                container.checkProbesAndHooks(pod: self)
            } else {
                for field in container.members(Self.probes + ["lifecycle"]) {
                    field.forbidden("an init container needs restartPolicy Always for this")
                }
            }
        }
        let ephemeral: [Field] = self["ephemeralContainers"].items
        if ephemeral.isEmpty { return }
        var targets: Set<JSON> = Set(all.map { $0["name"].json }.filter(names.contains))
        for container in ephemeral { targets.remove(container["name"].json) }
        for container in ephemeral { container.checkEphemeral(targets: targets) }
    }

    private func checkEphemeral(targets: Set<JSON>) {
        if let target: Field = self["targetContainerName"].present, !targets.contains(target.json) {
            target.fail { .notFound($0, target.text) }
        }
        var excluded: [Field] = members(
            Self.probes + [
                "ports", "resources", "resizePolicy", "lifecycle", "restartPolicy",
                "restartPolicyRules",
            ])
        excluded += self["volumeMounts"].items.flatMap { $0.members(["subPath", "subPathExpr"]) }
        for field in excluded where !field.isEmpty {
            field.forbidden("not allowed in an ephemeral container")
        }
    }

    private func checkContainer(pod: Field, volumes: JSONObject) {
        self["image"].require()
        self["imagePullPolicy"].oneOf(["Always", "IfNotPresent", "Never"])
        self["terminationMessagePolicy"].oneOf(["FallbackToLogsOnError", "File"])
        var portNames = SeenValues()
        for port in self["ports"].items {
            if !port["name"].isEmpty {
                port["name"].requireUnique(NameRules.portName, in: &portNames)
            }
            if port["containerPort"].number == 0 { port["containerPort"].required() }
            for key in ["containerPort", "hostPort"] where port[key].number != 0 {
                port[key].checkPort()
            }
            port["protocol"].checkProtocol()
        }
        checkEnvironment(volumes: volumes)
        checkMounts(volumes: volumes)
        self["resources"].checkRequirements()
        self["securityContext"].present?.checkContainerSecurity(pod: pod)
        checkRestartRules()
        let policies: Field = self["resizePolicy"]
        var resized = SeenValues()
        for policy in policies.items {
            policy.holding(policy["resourceName"].json).unique(in: &resized)
            policies.holding(policy["resourceName"].json).requireOneOf(["cpu", "memory"])
            let restart: Field = policies.holding(policy["restartPolicy"].json)
            restart.requireOneOf(["NotRequired", "RestartContainer"])
            if pod["restartPolicy"].text == "Never", restart.text != "NotRequired" {
                restart.invalid("must be NotRequired in a pod that never restarts")
            }
        }
    }

    private func checkRestartRules() {
        self["restartPolicy"].oneOf(["Always", "Never", "OnFailure"])
        guard let rules: Field = self["restartPolicyRules"].present else { return }
        self["restartPolicy"].requirePresent()
        rules.atMost(items: 20)
        for rule in rules.items {
            rule["action"].orEmpty.oneOf(["Restart", "RestartAllContainers"])
            rule["exitCodes"].requirePresent()?["operator"].orEmpty.oneOf(["In", "NotIn"])
            rule["exitCodes"]["values"].atMost(items: 255)
        }
    }

    /// Containers that run together cannot share a host port.
    private static func checkHostPorts(_ containers: [Field]) {
        var taken = SeenValues()
        for port in containers.lazy.flatMap({ $0["ports"].items })
        where port["hostPort"].number != 0 {
            let address: String =
                "\(port["protocol"].text)/\(port["hostIP"].text)/\(port["hostPort"].number)"
            port["hostPort"].holding(text: address).unique(in: &taken)
        }
    }

    private func checkMounts(volumes: JSONObject) {
        let mounts: Field = self["volumeMounts"]
        let devices: [Field] = self["volumeDevices"].items
        let deviceNames: Set<String> = devices.isEmpty ? [] : Set(devices.map { $0["name"].text })
        var paths: Set<String> = []
        let mayCollide: Bool = mounts.count + devices.count > 1
        for mount in mounts.items {
            mount.requireAll("name", "mountPath")
            let name: Field = mount["name"]
            if volumes[name.text] == nil { name.fail { .notFound($0, name.text) } }
            if deviceNames.contains(name.text) { name.invalid("is already used as a device") }
            if mayCollide, !paths.insert(mount["mountPath"].text).inserted {
                mount["mountPath"].invalid("must be unique")
            }
            if !mount["subPath"].isEmpty {
                mount["subPathExpr"].present?.invalid("cannot be combined with subPath")
            }
            // Kubernetes reports the remaining errors without the index.
            mounts.holding(mount.json).checkMountOptions(
                isPrivileged: self["securityContext"]["privileged"].isTrue)
        }
        var used: Set<String> = []
        for device in devices {
            let name: Field = device["name"]
            if !used.insert(name.text).inserted { name.invalid("must be unique") }
            name.require()
            device["devicePath"].require(TextRules.noParentSteps)
            if !paths.insert(device["devicePath"].text).inserted {
                device["devicePath"].invalid("must be unique")
            }
            guard let volume: JSON = volumes[name.text] else {
                name.fail { .notFound($0, name.text) }
                continue
            }
            if volume["persistentVolumeClaim"] == nil, volume["ephemeral"] == nil {
                name.invalid("a block device needs a volume claim")
            }
        }
    }

    private func checkMountOptions(isPrivileged: Bool) {
        for key in ["subPath", "subPathExpr"] { self[key].optional(TextRules.relativePath) }
        let propagation: Field = self["mountPropagation"]
        propagation.oneOf(["Bidirectional", "HostToContainer", "None"])
        if propagation.text == "Bidirectional", !isPrivileged {
            propagation.forbidden("Bidirectional needs a privileged container")
        }
        let recursive: Field = self["recursiveReadOnly"]
        recursive.oneOf(["Disabled", "Enabled", "IfPossible"])
        if recursive.exists, ["Enabled", "IfPossible"].contains(recursive.text),
            !self["readOnly"].isTrue || (propagation.exists && propagation.text != "None")
        {
            recursive.forbidden("needs a read-only mount without propagation")
        }
    }

    private func checkProbesAndHooks(pod: Field) {
        for key in Self.probes {
            guard let probe: Field = self[key].present else { continue }
            probe.checkHandler(pod: pod)
            probe.notNegative(
                "initialDelaySeconds", "timeoutSeconds", "periodSeconds", "successThreshold",
                "failureThreshold")
            probe["terminationGracePeriodSeconds"].atLeast(1)
            if key == "readinessProbe" {
                probe["terminationGracePeriodSeconds"].present?.invalid(
                    "not allowed in a readiness probe")
            } else if probe["successThreshold"].number != 1 {
                probe["successThreshold"].invalid("must be 1")
            }
        }
        for hook in self["lifecycle"].members(["postStart", "preStop"]) {
            hook.checkHandler(pod: pod)
        }
    }

    private func checkHandler(pod: Field) {
        let types: [String] = ["exec", "httpGet", "tcpSocket", "grpc", "sleep"].filter {
            self[$0].exists
        }
        guard let type: String = types.first else { return required("must specify a handler type") }
        for other in types.dropFirst() {
            self[other].forbidden("may not specify more than 1 handler type")
        }
        let action: Field = self[type]
        switch type {
        case "exec": action["command"].require()
        case "sleep":
            action.holding(action["seconds"].json).within(
                0...max(0, pod["terminationGracePeriodSeconds"].number))
        default:
            action["port"].checkPort()
            action["scheme"].oneOf(["HTTP", "HTTPS"])
            for header in action["httpHeaders"].items
            where !TextRules.consists(header["name"].text, ofAlphanumericsOr: "-") {
                action["httpHeaders"].holding(header["name"].json).invalid(
                    "is not a valid HTTP header name")
            }
        }
    }
}
