import Documents
import Objects

extension ValidatedField {
    private static let idRange: ClosedRange<Int64> = 0...Int64(Int32.max)

    /// The security context, namespaces and operating system of a pod spec.
    func checkPodSecurity() {
        let context: Field = self["securityContext"]
        if !context.isEmpty { checkPodContext(context) }
        if self["shareProcessNamespace"].isTrue, self["hostPID"].isTrue {
            context["shareProcessNamespace"].holding(true).invalid(
                "cannot be combined with hostPID")
        }
        if self["hostUsers"].json == false {
            for (key, reported) in [
                ("hostNetwork", "hostNetwork"), ("hostPID", "HostPID"), ("hostIPC", "HostIPC"),
            ] where self[key].isTrue {
                self[reported].forbidden("needs hostUsers")
            }
            for container in allContainers { container["volumeDevices"].forbid("needs hostUsers") }
        }
        if self["os"].exists { checkOperatingSystem() }
    }

    private func checkPodContext(_ context: Field) {
        context.checkIdentityAndProfiles()
        context["fsGroup"].within(Self.idRange)
        for group in context["supplementalGroups"].items { group.within(Self.idRange) }
        context["fsGroupChangePolicy"].oneOf(["Always", "OnRootMismatch"])
        context["supplementalGroupsPolicy"].oneOf(["Merge", "Strict"])
        context["seLinuxChangePolicy"].oneOf(["Recursive"])
        var names = SeenValues()
        for sysctl in context["sysctls"].items {
            sysctl["name"].requireUnique(sysctlProblems, in: &names)
        }
    }

    private func sysctlProblems(_ name: String) -> [String] {
        let segments: [Substring] = name.split(omittingEmptySubsequences: false) {
            $0 == "." || $0 == "/"
        }
        let isValid: Bool = segments.allSatisfy { segment in
            NameRules.dnsSubdomain(String(segment.map { $0 == "_" ? "-" : $0 })).isEmpty
        }
        guard isValid, name.utf8.count <= 253 else {
            return ["must be a kernel parameter, such as kernel.shm_rmid_forced"]
        }
        let dotted: String = segments.joined(separator: ".")
        if self["hostNetwork"].isTrue, dotted.hasPrefix("net.") {
            return ["cannot be combined with hostNetwork"]
        }
        let isIPC: Bool = ["kernel.shm", "kernel.msg", "kernel.sem", "fs.mqueue."].contains {
            dotted.hasPrefix($0)
        }
        return self["hostIPC"].isTrue && isIPC ? ["cannot be combined with hostIPC"] : []
    }

    private func checkOperatingSystem() {
        let name: Field = self["os"]["name"]
        guard !name.isEmpty else { return name.required() }
        self["os"].holding(name.json).oneOf(["linux", "windows"])
        for context in ([self] + allContainers).map({ $0["securityContext"] }) {
            if name.text == "linux" {
                context["windowsOptions"].forbid("not allowed in a Linux pod")
            }
            guard name.text == "windows" else { continue }
            for key in context.keys where key != "windowsOptions" && key != "runAsNonRoot" {
                context[key].forbid("not allowed in a Windows pod")
            }
        }
        guard name.text == "windows" else { return }
        for field in members([
            "hostUsers", "hostPID", "hostIPC", "shareProcessNamespace", "resources",
        ]) { field.forbidden("not allowed in a Windows pod") }
    }

    func checkContainerSecurity(pod: Field) {
        checkIdentityAndProfiles()
        self["procMount"].oneOf(["Default", "Unmasked"])
        if self["procMount"].text == "Unmasked", pod["hostUsers"].json != false {
            self["procMount"].invalid("Unmasked needs hostUsers: false")
        }
        if self["allowPrivilegeEscalation"].json == false,
            self["privileged"].isTrue || self["capabilities"]["add"].texts.contains("CAP_SYS_ADMIN")
        {
            invalid("a privileged container, or one with CAP_SYS_ADMIN, needs privilege escalation")
        }
    }

    private func checkIdentityAndProfiles() {
        for key in ["runAsUser", "runAsGroup"] { self[key].within(Self.idRange) }
        for key in ["seccompProfile", "appArmorProfile"] {
            guard let profile: Field = self[key].present else { continue }
            let types: [String] = ["Localhost", "RuntimeDefault", "Unconfined"]
            let isSeccomp: Bool = key == "seccompProfile"
            let file: Field = profile["localhostProfile"]
            profile["type"].requireOneOf(types)
            if profile["type"].text != "Localhost" {
                if isSeccomp || types.contains(profile["type"].text) {
                    file.present?.invalid("needs type Localhost")
                }
            } else if isSeccomp {
                file.requirePresent()?.check(TextRules.relativePath)
            } else {
                file.require(TextRules.trimmed)
            }
        }
    }
}
