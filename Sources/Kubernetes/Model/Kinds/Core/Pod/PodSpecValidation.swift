import Documents
import Objects
import PodRules
import Views

extension ValidatedField {
    static let containerLists: [String] = ["containers", "initContainers", "ephemeralContainers"]

    /// The containers of a pod spec, of every type.
    var allContainers: [Field] {
        var all: [Field] = self["containers"].items
        for key in Self.containerLists.dropFirst() where json[key] != nil { all += self[key].items }
        return all
    }

    func checkPodSpec() {
        self["restartPolicy"].oneOf(["Always", "Never", "OnFailure"])
        self["preemptionPolicy"].present?.requireOneOf(["Never", "PreemptLowerPriority"])
        self["activeDeadlineSeconds"].within(1...Int64(Int32.max))
        for key in ["nodeName", "serviceAccountName", "priorityClassName"] {
            self[key].optional(NameRules.dnsSubdomain)
        }
        self["runtimeClassName"].present?.check(NameRules.dnsSubdomain)
        for gate in self["readinessGates"].items {
            gate["conditionType"].check(NameRules.qualifiedName)
        }
        let containers: [Field] = allContainers
        checkContainers(containers)
        checkHostNames()
        checkDNS()
        checkPlacement()
        checkPodSecurity()
        checkPodResources()
        checkResourceClaims(containers)
    }

    func checkPodAnnotations(_ spec: Field) {
        guard exists else { return }
        if spec["nodeName"].isEmpty {
            self[key: "kubernetes.io/config.mirror"].present?.invalid(
                "a mirror pod needs spec.nodeName")
        }
        if let cost: Field = self[key: "controller.kubernetes.io/pod-deletion-cost"].present,
            Int32(cost.text).map({ String($0) }) != cost.text
        {
            cost.invalid("must be a 32-bit integer")
        }
        let tolerations: String = "scheduler.alpha.kubernetes.io/tolerations"
        if !self[tolerations].isEmpty {
            let list: JSON? = try? JSON.parse(self[tolerations].text)
            if list?.arrayValue == nil, list?.isNull != true {
                holding(text: tolerations).invalid("must be a JSON list of tolerations")
            }
            self[tolerations].holding(list ?? .null).checkTolerations()
        }
        checkProfileAnnotations(spec)
    }

    private func checkHostNames() {
        for key in ["hostname", "subdomain"] { self[key].optional(NameRules.dnsLabel) }
        if let name: Field = self["hostnameOverride"].present {
            name.check(NameRules.dnsSubdomain)
            name.atMost(bytes: 64)
            for key in ["setHostnameAsFQDN", "hostNetwork"] where self[key].isTrue {
                name.forbidden("cannot be combined with \(key)")
            }
        }
        for alias in self["hostAliases"].items {
            alias["ip"].check(TextRules.ipAddress)
            for name in alias["hostnames"].items { name.check(NameRules.dnsSubdomain) }
        }
    }

    private func checkDNS() {
        self["dnsPolicy"].oneOf(["ClusterFirst", "ClusterFirstWithHostNet", "Default", "None"])
        let config: Field = self["dnsConfig"]
        let servers: Field = config["nameservers"]
        if self["dnsPolicy"].text == "None", servers.isEmpty {
            return (config.exists ? servers : config).required("dnsPolicy None needs a name server")
        }
        guard config.exists else { return }
        if servers.count > 3 { servers.invalid("must not have more than 3 name servers") }
        for server in servers.items { server.check(TextRules.ipAddress) }
        let searches: Field = config["searches"]
        if searches.count > 32 || searches.texts.joined(separator: " ").utf8.count > 2048 {
            searches.invalid("must not have more than 32 domains or 2048 characters")
        }
        for domain in searches.items where domain.text != "." {
            domain.check { text in TextRules.domainName(String(text.map { $0 == "_" ? "a" : $0 })) }
        }
        for option in config["options"].items where option["name"].isEmpty {
            option.required("needs a name")
        }
    }

    private func checkPodResources() {
        if let overhead: Field = self["overhead"].present {
            overhead.holding(["limits": overhead.json]).checkRequirements()
        }
        guard let resources: Field = self["resources"].present else { return }
        resources["claims"].forbid("only containers can use claims")
        resources.checkRequirements()
        for (name, amount) in resources["limits"].entries + resources["requests"].entries
        where !PodResources.isPodLevel(name) && NameRules.qualifiedName(name).isEmpty {
            amount.holding(text: name).unsupported(["cpu", "memory", "hugepages-"])
        }
        let totals: ResourceList = PodResources(CoreV1.PodSpec(json)).ofContainers(.requests)
        for (name, request) in resources["requests"].entries {
            if let total: Quantity = totals[name], let amount: Quantity = request.quantity,
                amount < total
            {
                request.invalid("must cover the containers' requests of \(total)")
            }
        }
        for (index, container) in self["containers"].items.enumerated() {
            for (name, limit) in container["resources"]["limits"].entries {
                guard let ceiling: Quantity = resources["limits"][name].quantity,
                    let amount: Quantity = limit.quantity, amount > ceiling
                else { continue }
                resources["containers"][index][key: name]["limits"].holding(limit.json).invalid(
                    "must not exceed the pod's limit of \(ceiling)")
            }
        }
    }

    private func checkResourceClaims(_ containers: [Field]) {
        var names = SeenValues()
        for claim in self["resourceClaims"].items {
            claim["name"].requireUnique(NameRules.dnsLabel, in: &names)
            let sources: [Field] = claim.members(["resourceClaimName", "resourceClaimTemplateName"])
            if sources.count != 1 {
                claim.invalid("needs either resourceClaimName or resourceClaimTemplateName")
            }
            for source in sources { source.check(NameRules.dnsSubdomain) }
        }
        for container in containers {
            var used = SeenValues()
            for claim in container["resources"]["claims"].items {
                guard !claim["name"].isEmpty else {
                    claim.required()
                    continue
                }
                claim.unique(in: &used)
                claim["request"].optional(NameRules.dnsLabel)
                if !names.contains(claim["name"].json) {
                    claim.fail { .notFound($0, claim["name"].text) }
                }
            }
        }
    }
}
