import Documents
import Objects

/// Upstream's defaults of the kinds served, so that what is stored says all that counts.
enum Defaults {
    /// Sets a member that is absent or an empty string.
    static func set(_ json: inout JSON, _ key: String, _ value: @autoclosure () -> JSON) {
        if (json[key] ?? .null) == .null || json[key] == "" { json[key] = value() }
    }

    static func applyDeploymentSpec(_ spec: inout JSON) {
        set(&spec, "replicas", 1)
        set(&spec, "revisionHistoryLimit", 10)
        set(&spec, "progressDeadlineSeconds", 600)
        spec.update("strategy") { strategy in
            set(&strategy, "type", "RollingUpdate")
            guard strategy["type"] == "RollingUpdate" else { return }
            strategy.update("rollingUpdate") { rolling in
                set(&rolling, "maxUnavailable", "25%")
                set(&rolling, "maxSurge", "25%")
            }
        }
        spec.update("template", applyPodTemplate)
    }

    static func applyPodTemplate(_ template: inout JSON) {
        template["metadata"] = template["metadata"] ?? [:]
        template.update("spec", applyPodSpec)
    }

    static func applyServiceSpec(_ spec: inout JSON) {
        set(&spec, "sessionAffinity", "None")
        set(&spec, "type", "ClusterIP")
        if spec["sessionAffinity"] == "ClientIP",
            spec.path("sessionAffinityConfig", "clientIP", "timeoutSeconds") == nil
        {
            spec.set(10800, at: "sessionAffinityConfig", "clientIP", "timeoutSeconds")
        } else if spec["sessionAffinity"] == "None" {
            spec["sessionAffinityConfig"] = nil
        }
        spec.updateEach("ports") { port in
            set(&port, "protocol", "TCP")
            if port["targetPort"] == 0 { port["targetPort"] = nil }
            if let number = port["port"] { set(&port, "targetPort", number) }
        }
        let type = spec["type"]?.stringValue
        if type == "NodePort" || type == "LoadBalancer" {
            set(&spec, "externalTrafficPolicy", "Cluster")
        }
        if type != "ExternalName" {
            set(&spec, "internalTrafficPolicy", "Cluster")
            set(&spec, "ipFamilies", ["IPv4"])
            set(&spec, "ipFamilyPolicy", "SingleStack")
            if let clusterIP = spec["clusterIP"]?.stringValue, !clusterIP.isEmpty {
                set(&spec, "clusterIPs", [.string(clusterIP)])
            }
        }
        if type == "LoadBalancer" { set(&spec, "allocateLoadBalancerNodePorts", true) }
    }

    /// `stringData` is for writing only: it goes into `data`.
    static func applySecret(_ secret: inout JSON) {
        set(&secret, "type", "Opaque")
        guard let plain = secret["stringData"]?.objectValue else { return }
        secret["stringData"] = nil
        for member in plain {
            let text = member.value.stringValue ?? ""
            secret.set(.string(Base64.encode(text.utf8)), at: "data", member.key)
        }
    }
}
