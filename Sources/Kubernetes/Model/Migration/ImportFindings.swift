import Basics
import Documents
import Kinds
import Objects
import Views

/// What the kept objects of an import need of the new cluster, and what they will not get.
package struct ImportFindings: Sendable {
    /// Resources that only a part of the old cluster acted on, by the end of their names.
    private static let policies: [String] = [
        "networkpolicies.crd.projectcalico.org", "networkpolicies.cilium.io",
        "networkpolicies.crd.antrea.io",
    ]
    private static let unmovedFlags: [String] = [
        "admission-control-config-file", "audit-", "authentication-config", "authentication-token-",
        "authorization-config", "authorization-webhook-", "oidc-", "token-auth-file",
    ]

    /// The objects that serve port 80 or 443 of the nodes.
    package private(set) var webPortHolders: [String] = []
    package private(set) var hasMetalLB: Bool = false
    /// By node, the claims whose volumes are adopted.
    package internal(set) var adopted: [String: [String]] = [:]
    /// The other volumes that lie on one node.
    package private(set) var staticVolumes: [String] = []
    /// By configuration, the webhooks without whose Service no pod that they select is created.
    private var podWebhooks: [String: [JSON]] = [:]
    private var namespaceLabels: [String: [String: String]] = [:]
    /// By `NAMESPACE/NAME` of the Service.
    private var serviceSelectors: [String: [String: String]] = [:]
    /// By namespace, the labels of each workload's pods.
    private var podLabels: [String: [[String: String]]] = [:]

    /// The webhook configurations that must admit the very pods that serve them.
    package var blockingWebhooks: [String] {
        podWebhooks.filter { $0.value.contains(where: selectsOwnPods) }.keys.sorted()
    }

    mutating func observe(kept object: Object) {
        let name: String = "\(object.namespace)/\(object.name)"
        switch object.kind {
        case .namespace: namespaceLabels[object.name] = object.labels
        case .service:
            let spec: CoreV1.ServiceSpec = CoreV1.Service(object).spec
            serviceSelectors[name] = spec.selector
            if spec.type == "LoadBalancer" || !spec.externalIPs.isEmpty,
                spec.ports.contains(where: { [80, 443].contains($0.port) })
            {
                webPortHolders.append(name)
            }
        case .deployment, .daemonSet, .statefulSet:
            let template: CoreV1.PodTemplateSpec = AppsV1.DaemonSet(object).spec.template
            podLabels[object.namespace, default: []].append(template.metadata.labels)
            observe(template.spec, of: name)
        case .pod where object.controllerOwner == nil: observe(CoreV1.Pod(object).spec, of: name)
        case .persistentVolume where object.annotation("martlet.io/adopted") == nil:
            let spec: CoreV1.PersistentVolumeSpec = CoreV1.PersistentVolume(object).spec
            if spec.local.exists || spec.hostPath.exists { staticVolumes.append(object.name) }
        default:
            guard object.kind.kind.hasSuffix("WebhookConfiguration") else { return }
            let webhooks: [JSON] = object.json["webhooks"]?.elements ?? []
            podWebhooks[object.name, default: []] += webhooks.filter(Self.mustAdmitPods)
        }
    }

    /// The kept resources whose policies only the old network plugin enforced.
    package static func pluginPolicies(among resources: some Sequence<String>) -> [String] {
        resources.filter { name in policies.contains { name.hasSuffix($0) } }.sorted()
    }

    /// The flags of the old API server that name files or services for access and auditing.
    package static func unmovedFlags(of old: OldCluster) -> [String] {
        old.flags.keys.filter { name in unmovedFlags.contains { name.hasPrefix($0) } }.sorted()
    }

    private mutating func observe(_ pod: CoreV1.PodSpec, of name: String) {
        let ports: [Int64] = pod.containers.flatMap(\.ports).map {
            pod.hostNetwork ? $0.containerPort : $0.hostPort
        }
        if ports.contains(80) || ports.contains(443) { webPortHolders.append(name) }
        if pod.containers.contains(where: {
            $0.image.contains("metallb/controller") || $0.image.contains("metallb-controller")
        }) {
            hasMetalLB = true
        }
    }

    private func selectsOwnPods(_ webhook: JSON) -> Bool {
        let service: JSON? = webhook.path("clientConfig", "service")
        let namespace: String = service?["namespace"]?.stringValue ?? ""
        var labels: [String: String] = namespaceLabels[namespace] ?? [:]
        labels["kubernetes.io/metadata.name"] = namespace
        let everything: JSON = [:]
        let namespaces = LabelSelector(stored: webhook["namespaceSelector"] ?? everything)
        let objects = LabelSelector(stored: webhook["objectSelector"] ?? everything)
        guard namespaces.matches({ labels[$0] }) else { return false }
        if objects.isEverything { return true }
        let name: String = service?["name"]?.stringValue ?? ""
        let wanted: [String: String] = serviceSelectors["\(namespace)/\(name)"] ?? [:]
        return !wanted.isEmpty
            && podLabels[namespace, default: []].contains { pod in
                wanted.allSatisfy { pod[$0.key] == $0.value } && objects.matches { pod[$0] }
            }
    }

    private static func mustAdmitPods(_ webhook: JSON) -> Bool {
        let rules: [JSON] = webhook["rules"]?.elements ?? []
        func has(_ rule: JSON, _ list: String, _ wanted: JSON) -> Bool {
            rule[list]?.elements.contains { $0 == wanted || $0 == "*" || $0 == "*/*" } == true
        }
        return webhook["failurePolicy"] != "Ignore"
            && webhook.path("clientConfig", "service") != nil
            && rules.contains {
                has($0, "apiGroups", "") && has($0, "resources", "pods")
                    && has($0, "operations", "CREATE")
            }
    }
}
