import Basics
import Documents
import Objects
import Views

enum ServiceValidation {
    /// Only admission knows the cluster's own range.
    private static let nodePorts: ClosedRange<Int64> = 1...65_535

    static func validate(_ service: Field) {
        let spec: Field = service["spec"]
        let view = CoreV1.ServiceSpec(spec.json)
        spec["type"].oneOf(["ClusterIP", "ExternalName", "LoadBalancer", "NodePort"])
        spec["sessionAffinity"].oneOf(["ClientIP", "None"])
        spec["sessionAffinityConfig"]["clientIP"]["timeoutSeconds"].within(1...86400)
        spec["internalTrafficPolicy"].oneOf(["Cluster", "Local"])
        spec["trafficDistribution"].oneOf(["PreferClose", "PreferSameNode", "PreferSameZone"])
        spec["selector"].checkLabels()
        if view.needsClusterIP {
            if view.clusterIP != "None" { spec["ports"].require() }
            validateAddresses(spec, view)
        } else {
            spec["externalName"].require(TextRules.domainName)
            for field in spec.members(["clusterIPs", "ipFamilies", "ipFamilyPolicy"]) {
                field.forbidden("not allowed in an ExternalName Service")
            }
        }
        validatePorts(spec["ports"], view)
        validateExposure(spec, view)
    }

    private static func validateAddresses(_ spec: Field, _ view: CoreV1.ServiceSpec) {
        let addresses: Field = spec["clusterIPs"]
        if addresses[0].text != view.clusterIP { addresses.invalid("must start with clusterIP") }
        if view.clusterIP != "None" {
            for address in addresses.items where addresses.count > 1 || !address.isEmpty {
                address.check(TextRules.ipAddress)
            }
            addresses.checkOnePerFamily(addresses.texts)
        } else if addresses.count > 1 {
            addresses.invalid("None must be the only value")
        } else if view.allowsNodePorts {
            addresses[0].invalid("a \(view.type) Service cannot be headless")
        }
        let policy: Field = spec["ipFamilyPolicy"]
        policy.oneOf(["PreferDualStack", "RequireDualStack", "SingleStack"])
        var families = SeenValues()
        for family in spec["ipFamilies"].items {
            family.oneOf(["IPv4", "IPv6"])
            family.unique(in: &families)
        }
        for (address, family) in zip(addresses.items, spec["ipFamilies"].texts) {
            if let actual = IPAddress(address.text)?.family, actual.rawValue != family {
                address.invalid("must be an \(family) address, as ipFamilies says")
            }
        }
        if policy.text == "SingleStack", Set(spec["ipFamilies"].texts) == ["IPv4", "IPv6"] {
            policy.invalid("allows only one IP family")
        }
    }

    private static func validatePorts(_ ports: Field, _ view: CoreV1.ServiceSpec) {
        var names = SeenValues()
        var numbers = SeenValues()
        var nodeNumbers: Set<JSON> = []
        for port in ports.items {
            if ports.count > 1 || !port["name"].isEmpty {
                port["name"].requireUnique(NameRules.dnsLabel, in: &names)
            }
            port["port"].checkPort()
            port["protocol"].checkProtocol()
            port["targetPort"].checkPort()
            port["appProtocol"].present?.check(NameRules.qualifiedName)
            port.holding(["port": port["port"].json, "protocol": port["protocol"].json]).unique(
                in: &numbers)
            let nodePort: Field = port["nodePort"]
            guard nodePort.number != 0 else { continue }
            if view.type == "ClusterIP" {
                nodePort.forbidden("may not be used when `type` is 'ClusterIP'")
            }
            if view.allowsNodePorts { validateNodePort(nodePort) }
            if !nodeNumbers.insert([nodePort.json, port["protocol"].json]).inserted {
                nodePort.duplicate()
            }
        }
    }

    /// Only the protocols of one Service port may share a node port. An update may join others.
    static func validateCreate(_ service: Field) {
        guard CoreV1.ServiceSpec(service["spec"].json).allowsNodePorts else { return }
        var holders: [Int64: Int64] = [:]
        for port in service["spec"]["ports"].items where port["nodePort"].number != 0 {
            let (number, nodePort): (Int64, Field) = (port["port"].number, port["nodePort"])
            if holders[nodePort.number, default: number] == number {
                holders[nodePort.number] = number
            } else {
                nodePort.invalid("provided port is already allocated")
            }
        }
    }

    private static func validateNodePort(_ port: Field) {
        if port.exists, !nodePorts.contains(port.number) {
            port.invalid(
                "provided port is not in the valid range. The range of valid ports is "
                    + "\(nodePorts.lowerBound)-\(nodePorts.upperBound)")
        }
    }

    private static func validateExposure(_ spec: Field, _ view: CoreV1.ServiceSpec) {
        for address in spec["externalIPs"].items { address.check(TextRules.routableAddress) }
        if view.isExposed {
            spec["externalTrafficPolicy"].oneOf(["Cluster", "Local"])
        } else {
            spec["externalTrafficPolicy"].present?.invalid("needs node ports or external addresses")
        }
        if view.needsHealthCheckPort {
            validateNodePort(spec["healthCheckNodePort"])
        } else {
            spec["healthCheckNodePort"].present?.invalid(
                "needs type LoadBalancer and externalTrafficPolicy Local")
        }
        // Kubernetes capitalizes this path.
        let ranges: Field = spec["LoadBalancerSourceRanges"].holding(
            spec["loadBalancerSourceRanges"].json)
        for range in ranges.items {
            range.check { text in
                let words: [Substring] = text.split(separator: " ")
                return TextRules.cidr(words.count == 1 ? String(words[0]) : text)
            }
        }
        if view.isLoadBalancer {
            spec["loadBalancerClass"].present?.check(NameRules.qualifiedName)
        } else {
            for field in [ranges, spec["allocateLoadBalancerNodePorts"], spec["loadBalancerClass"]]
            { field.forbid("needs type LoadBalancer") }
        }
    }

    static func validateUpdate(_ service: Field, _ update: KindRules.Update) {
        let spec: Field = service["spec"]
        let new = CoreV1.ServiceSpec(spec.json)
        let old: CoreV1.ServiceSpec = CoreV1.Service(update.old).spec
        if old.needsClusterIP, new.needsClusterIP, !old.clusterIP.isEmpty,
            old.clusterIP != new.clusterIP
        {
            spec["clusterIPs"][0].holding(spec["clusterIPs"].json).invalid(
                "may not change once set")
        } else if new.needsClusterIP, old.clusterIPs.count > 1 {
            if new.clusterIPs.count < 2, new.ipFamilyPolicy != "SingleStack" {
                spec["ipFamilyPolicy"].invalid("must be SingleStack to release an address")
            } else if new.clusterIPs.count > 1, new.clusterIPs[1] != old.clusterIPs[1] {
                spec["clusterIPs"][1].holding(spec["clusterIPs"].json).invalid(
                    "may not change once set")
            }
        }
        if old.isLoadBalancer, new.isLoadBalancer,
            spec["loadBalancerClass"].differs(from: old.json["loadBalancerClass"])
        {
            spec["loadBalancerClass"].invalid("field is immutable, and may not change once set")
        }
        if old.healthCheckNodePort != 0, new.needsHealthCheckPort {
            spec.forbidChanges(["healthCheckNodePort"], old.json)
        }
    }

    static func validateStatus(_ service: Field, _ update: KindRules.Update) {
        let points: Field = service["status"]["loadBalancer"]["ingress"]
        guard points.isEmpty || CoreV1.Service(service.json).spec.isLoadBalancer else {
            return points.forbidden("needs type LoadBalancer")
        }
        for point in points.items {
            point["ip"].optional(TextRules.ipAddress)
            point["hostname"].optional(TextRules.hostName)
            if point["ip"].isEmpty {
                point["ipMode"].forbid("needs an ip")
            } else {
                point["ipMode"].oneOf(["Proxy", "VIP"])
            }
        }
    }

    static func warn(_ service: Field) {
        let spec: Field = service["spec"]
        let view = CoreV1.ServiceSpec(spec.json)
        if view.needsClusterIP {
            spec["externalName"].present?.warn("has no effect unless the type is ExternalName")
        }
        service.warnAboutAnnotation(
            "service.kubernetes.io/topology-aware-hints",
            replacedBy: "service.kubernetes.io/topology-mode")
        if spec["trafficDistribution"].text == "PreferClose" {
            spec["trafficDistribution"].warn("PreferClose is deprecated; use PreferSameZone")
        }
        guard !view.needsClusterIP || view.clusterIP == "None" else {
            if !view.externalIPs.isEmpty {
                spec["externalIPs"].warn("deprecated; use a Service of type LoadBalancer")
            }
            return
        }
        for field in spec.members(["externalIPs", "loadBalancerIP", "sessionAffinityConfig"]) {
            field.warn("has no effect without a cluster IP")
        }
    }
}
