import Documents
import Kinds
import Objects
import Views

/// A job that workloads did in the old cluster, and that Martlet does itself.
package enum ReplacedPart: String, CaseIterable, Sendable {
    case podNetwork = "the pod network"
    /// They cannot attach to Martlet's pod network, and nothing does their job.
    case chainedPlugins = "chained CNI plugins"
    case dns = "DNS"
    case proxy = "the routing of Services"
    case loadBalancer = "LoadBalancer Services"
    case localStorage = "local volumes"
    case metrics = "the metrics API"

    /// Network plugins install themselves here, and nothing else lives here.
    private static let pluginNamespaces: Set<String> = [
        "calico-apiserver", "calico-system", "kube-flannel", "tigera-operator",
    ]
    /// The workloads of network plugins that do not write a CNI configuration themselves.
    private static let pluginHelpers: Set<String> = [
        "antrea-controller", "calico-kube-controllers", "calico-typha", "cilium-envoy",
        "cilium-operator", "hubble-relay",
    ]
    /// Parts of the names and images of CNI plugins that add to another one.
    private static let chainedNames: [String] = [
        "consul", "istio", "kuma", "linkerd", "multus", "whereabouts",
    ]
    private static let systemWorkloads: [String: ReplacedPart] = [
        "coredns": .dns, "kube-dns": .dns, "node-local-dns": .dns, "nodelocaldns": .dns,
        "dns-autoscaler": .dns, "coredns-autoscaler": .dns, "kube-proxy": .proxy,
        "metrics-server": .metrics,
    ]

    /// The part that the object belongs to; nil for all others.
    init?(_ object: Object) {
        let part: ReplacedPart? =
            switch object.kind {
            case .deployment, .daemonSet: Self.of(workload: object)
            case .apiService: Self.of(backend: object.spec["service"] ?? .null)
            case .service, .endpoints:
                object.namespace == "kube-system" && object.name == "kube-dns" ? .dns : nil
            default: nil
            }
        guard let part else { return nil }
        self = part
    }

    private static func of(workload object: Object) -> ReplacedPart? {
        let pod: CoreV1.PodSpec = AppsV1.DaemonSet(object).spec.template.spec
        let configuresCNI: Bool =
            object.kind == .daemonSet
            && pod.volumes.contains { $0.hostPath.path.split(separator: "/").last == "net.d" }
        let names: [String] = [object.name] + pod.containers.map(\.image)
        if configuresCNI,
            names.contains(where: { name in chainedNames.contains { name.contains($0) } })
        {
            return .chainedPlugins
        }
        if configuresCNI && pod.hostNetwork || pluginNamespaces.contains(object.namespace)
            || pluginHelpers.contains(object.name)
        {
            return .podNetwork
        }
        if object.label("svccontroller.k3s.cattle.io/svcname") != nil { return .loadBalancer }
        if object.name == "local-path-provisioner", LocalPathAdoption.replaces(pod) {
            return .localStorage
        }
        return object.namespace == "kube-system" ? systemWorkloads[object.name] : nil
    }

    /// An APIService without its server would keep every namespace from being deleted.
    private static func of(backend service: JSON) -> ReplacedPart? {
        switch (service["namespace"]?.stringValue ?? "", service["name"]?.stringValue) {
        case ("kube-system", "metrics-server"): .metrics
        case ("kube-system", "antrea"): .podNetwork
        case (let namespace, _): pluginNamespaces.contains(namespace) ? .podNetwork : nil
        }
    }
}
