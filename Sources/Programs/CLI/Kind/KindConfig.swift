package import Basics
import Configuration
import Host
import HostFiles
import PodRuntime

/// A configuration file of kind, as the flags of `martlet start` that do the same. Pure.
package struct KindConfig {
    /// The file states all of these, so it also replaces the remembered ones if it has none.
    static let listFlags: Set<String> = ["publish", "kind-label", "kind-mount"]

    package private(set) var name: String?
    /// Each is `--NAME` or `--NAME=VALUE`.
    package private(set) var flags: [String] = []
    /// What the cluster does differently than the file asks, each with its line.
    package private(set) var warnings: [String] = []
    private var problems: [String] = []
    private var mounts: [KindMount] = []
    private let workingDirectory: String

    /// The error names every setting that has no equivalent, each with its line.
    package init(_ bytes: Bytes, path: String, workingDirectory: String) throws {
        self.workingDirectory = workingDirectory
        do { try read(ConfigNode.parse(bytes, path: path)) } catch { problems.append("\(error)") }
        guard problems.isEmpty else { throw HostError(problems.joined(separator: "\n")) }
    }

    /// Throws unless every `hostPath` exists, and lies outside the cluster's data directory.
    ///
    /// - Parameter resolve: gives a path without symbolic links, or nil if nothing is there.
    package func checkMounts(outside dataDir: String, resolve: (String) throws -> String?) throws {
        for entry in mounts {
            let path: String = entry.mount.hostPath
            guard let real: String = try resolve(path) else {
                let text: String = "the hostPath \(path) does not exist; create it first"
                throw HostError(entry.source.fault(text).description)
            }
            guard let data = try resolve(dataDir), real.pathParts.starts(with: data.pathParts)
            else { continue }
            let text: String =
                "the hostPath \(path) is in the data directory, and would be deleted with the"
                + " cluster; move it elsewhere"
            throw HostError(entry.source.fault(text).description)
        }
    }

    private mutating func read(_ root: ConfigNode) throws {
        let version: String = "kind.x-k8s.io/v1alpha4"
        for (key, wanted) in [("kind", "Cluster"), ("apiVersion", version)] {
            let found: ConfigNode? = try root.members().first { $0.key == key }?.value
            if try found?.text() == wanted { continue }
            throw (found ?? root).fault("a configuration of kind has `\(key): \(wanted)`")
        }
        let field = try root.fields(
            "kind", "apiVersion", "name", "nodes", "networking", "featureGates", "runtimeConfig",
            "kubeadmConfigPatches", "kubeadmConfigPatchesJSON6902", "containerdConfigPatches",
            "containerdConfigPatchesJSON6902")
        if !field("name").isEmpty { name = try field("name").text() }
        for key in ["featureGates", "runtimeConfig"] {
            refuse(key, of: field, "the features and APIs are fixed")
        }
        refuse("containerdConfigPatchesJSON6902", of: field, "use --registries or a drop-in file")
        do {
            let registries = try RegistryPatches(field("containerdConfigPatches").items())
            flags += registries.mirrors.map { "--registry-mirror=\($0)" }
            warnings += registries.warnings
        } catch { problems.append("\(error)") }
        try readNetworking(field("networking"))
        try readNodes(field("nodes"), shared: try patches(of: field))
    }

    private mutating func refuse(_ key: String, of field: (String) -> ConfigNode, _ advice: String)
    {
        guard !field(key).isEmpty else { return }
        problems.append(field(key).fault("\(key) has no equivalent; \(advice)").description)
    }

    private mutating func readNetworking(_ networking: ConfigNode) throws {
        let field = try networking.fields(
            "ipFamily", "apiServerAddress", "apiServerPort", "podSubnet", "serviceSubnet",
            "disableDefaultCNI", "kubeProxyMode", "dnsSearch")
        let family: String = try field("ipFamily").text()
        if !["ipv4", "dual"].contains(family) { refuse("ipFamily", of: field, "use ipv4 or dual") }
        for (key, flag, dual) in [
            ("podSubnet", "cluster-cidr", "10.244.0.0/16,fd00:10:244::/56"),
            ("serviceSubnet", "service-cidr", "10.96.0.0/16,fd00:10:96::/112"),
        ] where family == "dual" || !field(key).isEmpty {
            flags.append("--\(flag)=" + (field(key).isEmpty ? dual : try field(key).text()))
        }
        if try field("apiServerAddress").text() != ClusterLayout.Replica.loopback {
            refuse("apiServerAddress", of: field, "the API listens on 127.0.0.1")
        }
        // These leave the choice to kind.
        if try !["", "0", "-1"].contains(field("apiServerPort").text()) {
            flags.append("--api-port=\(try Self.port("apiServerPort", of: field))")
        }
        if try field("disableDefaultCNI").isTrue() {
            refuse("disableDefaultCNI", of: field, "the built-in network enforces NetworkPolicies")
        }
        let mode: String = try field("kubeProxyMode").text()
        if ["iptables", "ipvs", "nftables"].contains(mode) {
            flags.append("--proxy-mode=" + mode)
        } else {
            refuse("kubeProxyMode", of: field, "use iptables, ipvs or nftables")
        }
        refuse("dnsSearch", of: field, "set dnsConfig.searches in the pods")
    }

    private mutating func readNodes(_ list: ConfigNode, shared: [KubeadmPatch]) throws {
        // A null has no keys, and so stands for kind's one default node.
        let nodes: [ConfigNode] = list.isEmpty ? [list.null] : try list.items()
        flags.append("--nodes=\(nodes.count)")
        var hasFounder: Bool = false
        var images: Set<String> = [""]
        for (name, node) in zip(ClusterLayout.nodeNames(count: nodes.count), nodes) {
            let field = try node.fields(
                "role", "image", "labels", "extraMounts", "extraPortMappings",
                "kubeadmConfigPatches", "kubeadmConfigPatchesJSON6902")
            let role: String = try field("role").text()
            guard ["", "control-plane", "worker"].contains(role) else {
                throw field("role").fault("the role is control-plane or worker, not \(role)")
            }
            let isFounder: Bool = role != "worker" && !hasFounder
            hasFounder = hasFounder || isFounder
            var labels: [String: String] = [:]
            if role != "worker" { labels["node-role.kubernetes.io/control-plane"] = "" }
            for (key, value) in try field("labels").members() {
                labels[key] = try value.checkedLabel(key: key, value: value.text())
            }
            for patch in try shared.filter({ $0.isForFounder == isFounder }) + patches(of: field) {
                labels.merge(patch.labels) { $1 }
            }
            flags += labels.sorted(by: <).map { "--kind-label=\(name):\($0.key)=\($0.value)" }
            let minor = MartletVersion.kubernetes.split(separator: ".")[..<2].joined(separator: ".")
            let image: String = try field("image").text()
            if !image.contains("kindest/node:v\(minor)."), images.insert(image).inserted {
                let text: String = "the image is not used; the nodes run Kubernetes \(minor)"
                warnings.append(field("image").fault(text).description)
            }
            for entry in try field("extraMounts").items() { readMount(entry, of: name) }
            for mapping in try field("extraPortMappings").items() { try readMapping(mapping) }
        }
    }

    private mutating func patches(of field: (String) -> ConfigNode) throws -> [KubeadmPatch] {
        refuse("kubeadmConfigPatchesJSON6902", of: field, "there is no kubeadm")
        return try field("kubeadmConfigPatches").items().compactMap { text in
            do { return try KubeadmPatch(text) } catch {
                problems.append("\(error)")
                return nil
            }
        }
    }

    private mutating func readMount(_ entry: ConfigNode, of node: String) {
        do {
            let read = try KindMount(entry, node: node, in: workingDirectory, after: mounts)
            mounts.append(read)
            flags.append("--kind-mount=\(read.mount)")
        } catch { problems.append("\(error)") }
    }

    private mutating func readMapping(_ mapping: ConfigNode) throws {
        let field = try mapping.fields("containerPort", "hostPort", "listenAddress", "protocol")
        let inside: UInt16 = try Self.port("containerPort", of: field)
        var text: String = "\(try Self.port("hostPort", of: field)):\(inside)"
        if inside == 6443 {
            refuse("containerPort", of: field, "for the API, set networking.apiServerPort")
        }
        if !field("listenAddress").isEmpty {
            guard let address = IPAddress(try field("listenAddress").text()) else {
                throw field("listenAddress").fault("listenAddress must be an IP address")
            }
            text = (address.isIPv6 ? "[\(address)]:" : "\(address):") + text
        }
        switch try field("protocol").text().uppercased() {
        case "", "TCP": break
        case "UDP": text += "/udp"
        default: refuse("protocol", of: field, "use TCP or UDP")
        }
        if !flags.contains("--isolated") { flags.append("--isolated") }
        flags.append("--publish=" + text)
    }

    private static func port(_ key: String, of field: (String) -> ConfigNode) throws -> UInt16 {
        guard let port = UInt16(try field(key).text()), port > 0 else {
            throw field(key).fault("\(key) must be a number from 1 to 65535")
        }
        return port
    }
}
