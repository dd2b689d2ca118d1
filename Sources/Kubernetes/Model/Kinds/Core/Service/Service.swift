import Basics
import Documents
public import Objects
import Views

extension ResourceKind {
    public static let service: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Service", plural: "services", shortNames: ["svc"],
        categories: ["all"], subresources: [.proxy, .status], storagePath: "services/specs"
    ) { rules in
        rules.createsOnUpdate = true
        rules.returnsDeletedObject = true
        rules.name = NameRules.dnsLabel
        rules.defaults = { $0.update("spec", applyDefaults) }
        rules.prepareCreate = { service, _ in
            service["status"] = ["loadBalancer": [:]]
            service.update("spec", completeAddresses)
        }
        rules.prepareUpdate = prepareUpdate
        rules.validate = ServiceValidation.validate
        rules.validateCreate = ServiceValidation.validateCreate
        rules.validateUpdate = ServiceValidation.validateUpdate
        rules.validateStatus = ServiceValidation.validateStatus
        rules.warnings = { service, _ in Field.warnings(in: service, ServiceValidation.warn) }
        rules.selectableFields = ["spec.clusterIP", "spec.type"]
        rules.table = .service
    }
}

extension CoreV1.ServiceSpec {
    var needsClusterIP: Bool { type != "ExternalName" }
    var allowsNodePorts: Bool { type == "NodePort" || isLoadBalancer }
    var isLoadBalancer: Bool { type == "LoadBalancer" }
    var needsHealthCheckPort: Bool { isLoadBalancer && externalTrafficPolicy == "Local" }
    var isExposed: Bool { allowsNodePorts || (type == "ClusterIP" && !externalIPs.isEmpty) }
    /// Such a Service has no addresses of its own, so it can be of any IP family.
    var isHeadlessWithoutSelector: Bool { clusterIP == "None" && selector.isEmpty }
}

private func applyDefaults(_ spec: inout JSON) {
    spec.fill(["sessionAffinity": "None", "type": "ClusterIP"])
    if spec["sessionAffinity"] == "None" { spec["sessionAffinityConfig"] = nil }
    if spec["sessionAffinity"] == "ClientIP" {
        spec.update("sessionAffinityConfig") {
            $0.update("clientIP") { $0.fill(["timeoutSeconds": 10800]) }
        }
    }
    spec.updateEach("ports") { port in
        port.fill(["protocol": "TCP"])
        if [0, ""].contains(port["targetPort"] ?? 0) { port["targetPort"] = port["port"] }
    }
    let view = CoreV1.ServiceSpec(spec)
    if view.isExposed { spec.fill(["externalTrafficPolicy": "Cluster"]) }
    if view.needsClusterIP { spec.fill(["internalTrafficPolicy": "Cluster"]) }
    if view.isLoadBalancer { spec.fill(["allocateLoadBalancerNodePorts": true]) }
}

private func completeAddresses(_ spec: inout JSON) {
    let view = CoreV1.ServiceSpec(spec)
    if !view.clusterIP.isEmpty { spec.fill(["clusterIPs": [.string(view.clusterIP)]]) }
    guard view.needsClusterIP else { return }
    let given: [String] = CoreV1.ServiceSpec(spec).clusterIPs
    let implied: [JSON] = given.prefix(2).compactMap { IPAddress($0) }.map {
        .string($0.family.rawValue)
    }
    let named: [JSON] = spec["ipFamilies"]?.elements ?? []
    let missing: [JSON] = implied.dropFirst(named.count).filter { !named.contains($0) }
    if !missing.isEmpty, Set(implied).count == implied.count {
        spec["ipFamilies"] = .array(named + missing)
    }
    spec.fill([
        "ipFamilies": ["IPv4"],
        "ipFamilyPolicy": view.isHeadlessWithoutSelector ? "RequireDualStack" : "SingleStack",
    ])
    guard view.isHeadlessWithoutSelector, spec["ipFamilyPolicy"] != "SingleStack" else { return }
    if spec["ipFamilies"] == ["IPv4"] { spec["ipFamilies"] = ["IPv4", "IPv6"] }
    if spec["ipFamilies"] == ["IPv6"] { spec["ipFamilies"] = ["IPv6", "IPv4"] }
}

private func prepareUpdate(_ service: inout JSON, _ update: KindRules.Update) {
    guard update.subresource != .status else {
        return service.update("status") { status in
            status.updatePresent("loadBalancer") { balancer in
                balancer.updateEach("ingress") { if $0["ip"] != nil { $0.fill(["ipMode": "VIP"]) } }
            }
        }
    }
    let old: CoreV1.ServiceSpec = CoreV1.Service(update.old).spec
    var spec: CoreV1.ServiceSpec = CoreV1.Service(service).spec
    keepAllocations(&spec, old: old)
    dropUnusedFields(&spec, old: old)
    completeAddresses(&spec.json)
    service["spec"] = spec.json
    if !spec.isLoadBalancer { service.set([:], at: "status", "loadBalancer") }
}

/// A manifest that omits allocated addresses and ports keeps them.
private func keepAllocations(_ spec: inout CoreV1.ServiceSpec, old: CoreV1.ServiceSpec) {
    var kept: [String] = spec.needsHealthCheckPort ? ["healthCheckNodePort"] : []
    if spec.needsClusterIP, old.needsClusterIP {
        kept += ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"]
    }
    for key in kept where spec.json[key] == nil { spec.json[key] = old.json[key] }
    if spec.clusterIP != old.clusterIP, spec.clusterIPs == old.clusterIPs { spec.clusterIPs = [] }
    if spec.ipFamilyPolicy == "SingleStack", spec.clusterIPs == old.clusterIPs {
        spec.clusterIPs = Array(old.clusterIPs.prefix(1))
    }
    if spec.ipFamilyPolicy == "SingleStack", spec.ipFamilies == old.ipFamilies {
        spec.ipFamilies = Array(old.ipFamilies.prefix(1))
    }

    guard spec.allowsNodePorts, spec.allocateLoadBalancerNodePorts != false || !spec.isLoadBalancer
    else { return }
    let requested: Set<Int64> = Set(spec.ports.map(\.nodePort))
    var previous: [String: Int64] = [:]
    for port in old.ports where !requested.contains(port.nodePort) {
        previous[port.name] = port.nodePort
    }
    spec.ports = spec.ports.map { port in
        var port: CoreV1.ServicePort = port
        if port.nodePort == 0 { port.nodePort = previous[port.name] ?? 0 }
        return port
    }
}

/// A change of type drops the unchanged fields that only the old type had.
private func dropUnusedFields(_ spec: inout CoreV1.ServiceSpec, old: CoreV1.ServiceSpec) {
    var unused: [String] = []
    if old.needsClusterIP, !spec.needsClusterIP {
        unused += [
            "clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy",
        ]
    }
    if !spec.isLoadBalancer { unused += ["allocateLoadBalancerNodePorts", "loadBalancerClass"] }
    if !spec.needsHealthCheckPort { unused.append("healthCheckNodePort") }
    if !spec.isExposed { unused.append("externalTrafficPolicy") }
    for key in unused where spec.json[key] == old.json[key] { spec.json[key] = nil }
    let allocated: Set<Int64> = Set(old.ports.map(\.nodePort) + [0])
    if old.allowsNodePorts, !spec.allowsNodePorts,
        allocated.isSuperset(of: spec.ports.map(\.nodePort))
    {
        spec.json.updateEach("ports") { $0["nodePort"] = nil }
    }
}
