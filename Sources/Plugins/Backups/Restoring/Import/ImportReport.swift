import Basics
import Host
import HostFiles
import Migration

/// Words what an import keeps, takes over and leaves out, and what breaks. Pure.
struct ImportReport {
    private static let namesMax: Int = 10

    let conversion: UpstreamImport
    let settings: ImportedSettings
    /// The node name of the first server; nil for a local cluster.
    let server: String?

    private var findings: ImportFindings { conversion.findings }

    /// The old cluster's users have chosen some of the text, so control characters are escaped.
    var lines: [String] {
        let sections: KeyValuePairs<String, [String]> = [
            "keeps": kept, "takes over": takenOver, "left out": leftOut, "breaks": broken,
        ]
        return sections.flatMap { label, texts in
            texts.map { "\(label): \(Bytes($0.utf8).readable)" }
        }
    }

    private var kept: [String] {
        let network: NetworkSettings = settings.network
        let count: Int = conversion.kept.values.reduce(0, +)
        let pods: String = network.clusterRanges.map(\.description).joined(separator: ",")
        var texts: [String] = [
            "\(counted(count, "object")) of \(counted(conversion.kept.count, "resource"))",
            "Services in \(network.serviceCIDR), pods in \(pods), and the domain \(network.domain)",
        ]
        if conversion.keepsTokens {
            texts.append("the CAs, and the key that signs the tokens of \(network.issuers[0])")
        }
        if conversion.hadEncryptedSecrets {
            texts.append("the encryption of Secrets, with a new key in pki/secrets.keys")
        }
        if server != nil, !conversion.old.nodes.isEmpty {
            texts.append(
                "the labels and taints of \(Self.list(conversion.old.nodes.keys)), for the hosts"
                    + " that get these names")
        }
        if !findings.staticVolumes.isEmpty {
            texts.append("the volumes \(Self.list(findings.staticVolumes)), which no backup holds")
        }
        if settings.leftToWorkloads.contains(.ingress) {
            texts.append(
                "ports 80 and 443 for \(Self.list(findings.webPortHolders)); Martlet's ingress is"
                    + " off")
        }
        if settings.leftToWorkloads.contains(.loadBalancer) {
            texts.append("MetalLB; Martlet's load balancer is off")
        }
        return texts
    }

    private var takenOver: [String] {
        ReplacedPart.allCases.filter { $0 != .chainedPlugins }.compactMap { part in
            conversion.replaced[part].map { "\(part.rawValue), in place of \(Self.list($0))" }
        }
            + findings.adopted.sorted { $0.key < $1.key }.map { node, claims in
                "the local-path volumes of \(Self.list(claims)), where they lie on \(node)"
            }
    }

    private var leftOut: [String] {
        conversion.omissions.map { omission in
            let more: String = omission.count > omission.names.count ? ", ..." : ""
            return "\(omission.count) \(omission.resource)"
                + " (\(omission.names.joined(separator: ", "))\(more)): \(omission.reason)"
        } + conversion.droppedFields.sorted().map { "in \($0)" }
    }

    private var broken: [String] {
        var texts: [String] = settings.losses + brokenByNames
        func add(_ names: [String], _ text: (String) -> String) {
            if !names.isEmpty { texts.append(text(Self.list(names))) }
        }
        if !conversion.keepsTokens {
            texts.append(
                "the old kubeconfigs and ServiceAccount tokens"
                    + (server == nil ? "" : ", unless you give --old-pki"))
        }
        if conversion.unreadableCount > 0 {
            texts.append(
                "what needs the \(counted(conversion.unreadableCount, "unreadable object"))")
        }
        if conversion.replacedParts.contains(.dns) {
            add(conversion.old.unservedDNSLines) {
                "these lines of the Corefile: \($0); for a forward, give --dns-upstream"
            }
        }
        if conversion.replacedParts.contains(.podNetwork) {
            add(ImportFindings.pluginPolicies(among: conversion.kept.keys)) {
                "\($0), which only the old network plugin enforced"
            }
        }
        add(conversion.replaced[.chainedPlugins] ?? []) {
            "what needs the CNI plugins \($0), which are left out, unless you give"
                + " --pod-network cni"
        }
        add(conversion.kept.keys.filter { $0 == "helmcharts.helm.cattle.io" }) {
            "changes to \($0); their releases stay, and `helm` upgrades them"
        }
        add(ImportFindings.unmovedFlags(of: conversion.old).map { "--" + $0 }) {
            "what kube-apiserver did for \($0), unless you give Martlet's flags for it"
        }
        add(findings.blockingWebhooks) {
            "all pods that the webhooks \($0) select, their own included, until you delete them"
        }
        return texts
    }

    /// Volumes and labels go by the names of the nodes.
    private var brokenByNames: [String] {
        let old: [String] = Array(conversion.old.nodes.keys)
        guard let server else {
            let lost: [String] = findings.adopted.keys.filter {
                StoredCluster.localNumber(ofNode: $0) == nil
            }
            guard !old.isEmpty || !lost.isEmpty else { return [] }
            return [
                "the labels, taints and volumes of \(Self.list(Set(old + lost))), which only a"
                    + " server's --restore keeps"
            ]
        }
        guard !old.isEmpty, !old.contains(server) else { return [] }
        return [
            "this host's old labels and volumes, if it was one of \(Self.list(old)), because its"
                + " name is now \(server); see --node-name"
        ]
    }

    private static func list(_ names: some Collection<String>) -> String {
        names.sorted().prefix(namesMax).map { $0.prefix(200) }.joined(separator: ", ")
            + (names.count > namesMax ? ", ..." : "")
    }
}
