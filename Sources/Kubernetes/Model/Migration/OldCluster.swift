package import Basics
package import Documents
import Kinds
import Objects
import Views

/// What the objects of a cluster that moves in tell about its settings and its machines.
package struct OldCluster: Sendable {
    private static let controlPlane: Set<String> = ["kube-apiserver", "kube-controller-manager"]

    private static let excluded: String = "node.kubernetes.io/exclude-from-external-load-balancers"

    /// By name: a Node with only its lasting labels and taints.
    private(set) var knownNodes: [String: CoreV1.Node] = [:]
    private(set) var isK3s: Bool = false
    /// The PEM of the CAs by which pods trusted the API server. Nil if nothing has shown them.
    package private(set) var rootCAs: String?
    /// The names of the nodes, by their label `kubernetes.io/hostname`.
    private(set) var nodesByHostName: [String: String] = [:]
    /// In the order of the old cluster's families. Empty if nothing has shown them.
    package private(set) var serviceRanges: [IPNetwork] = []
    /// The lines of CoreDNS's configuration that have no effect on Martlet's DNS.
    package private(set) var unservedDNSLines: [String] = []
    /// The values of the control plane's flags, by name.
    private(set) var flags: [String: [String]] = [:]
    private var nodeRanges: [IPNetwork] = []
    private var servedDomain: String?

    /// By name: a Node with only the labels and taints that its next host is to get. kubeadm
    /// excludes its control plane from load balancers, but some host must serve Martlet's.
    package var nodes: [String: JSON] {
        let excludesAll: Bool = knownNodes.values.allSatisfy {
            $0.metadata.labels[Self.excluded] != nil
        }
        return knownNodes.mapValues { known in
            var node: CoreV1.Node = known
            if excludesAll { node.metadata.labels[Self.excluded] = nil }
            return node.json
        }
    }
    /// Nil if nothing has shown it.
    package var domain: String? { servedDomain ?? flags["cluster-domain"]?.last }
    /// Those of ServiceAccount tokens. New tokens name the first.
    package var issuers: [String] {
        flags["service-account-issuer"] ?? domain.map { ["https://kubernetes.default.svc." + $0] }
            ?? []
    }
    package var nodePortRange: String? { flags["service-node-port-range"]?.last }

    /// The range of the pods in one family: the one that the flags name, or else the widest usual
    /// one that holds those of all nodes and none of the Services.
    package func podRange(isIPv6: Bool) -> IPNetwork? {
        let named: [IPNetwork] = (flags["cluster-cidr"] ?? []).flatMap { $0.split(separator: ",") }
            .compactMap { IPNetwork(String($0)) }
        if let range = named.first(where: { $0.base.isIPv6 == isIPv6 }) { return range }
        let used: [IPNetwork] = nodeRanges.filter { $0.base.isIPv6 == isIPv6 }
        guard let first: IPNetwork = used.first else { return nil }
        let (usual, narrowest): (Int, Int) = isIPv6 ? (56, 63) : (16, 23)
        return (Array(usual...narrowest) + (8..<usual).reversed())
            .compactMap { IPNetwork(first.base, prefixLength: $0) }
            .first { range in
                used.allSatisfy { range.contains($0.base) && range.prefixLength <= $0.prefixLength }
                    && !serviceRanges.contains(where: range.overlaps)
            }
    }

    /// Takes any object of a built-in kind, whether or not it is kept.
    mutating func observe(_ object: Object) {
        switch (object.kind, object.namespace, object.name) {
        case (.node, _, _): observe(node: object)
        case (.serviceCIDR, _, "kubernetes"):
            let texts: [JSON] = object.spec["cidrs"]?.elements ?? []
            serviceRanges = texts.compactMap { $0.stringValue.flatMap { IPNetwork($0) } }
        case (.configMap, "kube-system", "kube-root-ca.crt"):
            rootCAs = CoreV1.ConfigMap(object).data["ca.crt"]
        case (.configMap, "kube-system", "coredns"):
            let file = Corefile(CoreV1.ConfigMap(object).data["Corefile"] ?? "")
            servedDomain = file.domain
            unservedDNSLines += file.unservedLines
        case (.configMap, "kube-system", "coredns-custom"):
            let parts: [String: String] = CoreV1.ConfigMap(object).data
            unservedDNSLines += parts.sorted { $0.key < $1.key }.flatMap {
                Corefile($0.value).unservedLines
            }
        case (.pod, "kube-system", _)
        where Self.controlPlane.contains(object.label("component") ?? ""):
            guard let container = CoreV1.Pod(object).spec.containers.first else { return }
            observe(commandLine: container.command + container.args)
        default: break
        }
    }

    /// Takes a record of kube-apiserver's allocators. The range is text in it, whether the record
    /// is protobuf or JSON. A ServiceCIDR, which comes first, knows better.
    mutating func observe(allocation value: Bytes) {
        let alphabet = Set("0123456789abcdef.:/".utf8)
        let json: JSON? = try? JSON.parse(value)
        var texts: [String] = [json?["range"]?.stringValue].compactMap { $0 }
        // In protobuf, the field's tag and its length precede it.
        for start in value.indices.prefix(256) where json == nil && value[start] == 0x12 {
            let rest: ArraySlice<UInt8> = value[start...].dropFirst()
            let field: ArraySlice<UInt8> = rest.dropFirst().prefix(Int(rest.first ?? 0))
            if field.allSatisfy(alphabet.contains) { texts.append(Bytes(field).readable) }
        }
        guard let range: IPNetwork = texts.compactMap({ IPNetwork($0) }).first,
            !serviceRanges.contains(where: { $0.base.isIPv6 == range.base.isIPv6 })
        else { return }
        serviceRanges.append(range)
    }

    private mutating func observe(node object: Object) {
        let old = CoreV1.Node(object)
        nodeRanges += ([old.spec.podCIDR] + old.spec.podCIDRs).compactMap { IPNetwork($0) }
        nodesByHostName[object.label("kubernetes.io/hostname") ?? object.name] = object.name
        var kept = CoreV1.Node(["metadata": [:]] as JSON)
        kept.metadata.labels = object.labels.filter { !Self.isOfKubelet(label: $0.key, $0.value) }
        kept.spec.taints = old.spec.taints.filter { !Self.isPassing(taint: $0.key) }
        knownNodes[object.name] = kept
        // A server of k3s runs the control plane within itself.
        let text: String = object.annotation("k3s.io/node-args") ?? ""
        let words: [JSON] = (try? JSON.parse(Bytes(text.utf8)))?.elements ?? []
        guard words.first == "server" else { return }
        isK3s = true
        observe(commandLine: words.compactMap(\.stringValue))
    }

    /// Each server has its own command line. The first that has a flag counts.
    private mutating func observe(commandLine words: [String]) {
        var found: [String: [String]] = [:]
        func add(_ pair: Substring, orElse next: String?) {
            let name = String(pair.prefix { $0 != "=" })
            let value: String =
                pair.contains("=") ? String(pair.dropFirst(name.count + 1)) : next ?? ""
            if name == "kube-apiserver-arg" || name == "kube-controller-manager-arg" {
                return add(value[...], orElse: nil)
            }
            found[name, default: []].append(value)
        }
        for (position, word) in words.enumerated() where word.hasPrefix("--") {
            let next: String? = words.dropFirst(position + 1).first
            add(word.dropFirst(2), orElse: next?.hasPrefix("--") == true ? nil : next)
        }
        flags.merge(found) { first, _ in first }
    }

    /// The next host reports these about itself.
    private static func isOfKubelet(label key: String, _ value: String) -> Bool {
        let names: [String] =
            ["hostname", "os", "arch"] + (value == "k3s" ? ["instance-type"] : [])
        return ["kubernetes.io/", "beta.kubernetes.io/", "node.kubernetes.io/"].contains { prefix in
            names.contains { key == prefix + $0 }
        }
    }

    /// These tell of the old node's state, and nothing would take them off again.
    private static func isPassing(taint key: String) -> Bool {
        ["node.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "node.cilium.io/"]
            .contains { key.hasPrefix($0) } || key.hasSuffix("ClusterAutoscaler")
    }
}
