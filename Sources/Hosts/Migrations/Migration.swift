import Documents
import Host
import MemberFiles

/// One conversion of a host's files. This table is all that knows how earlier releases kept them.
///
/// The old files do not say which release wrote them. So every migration runs, in this order, and
/// leaves alone what is already in the later form.
struct Migration: Sendable {
    /// The last release that wrote the form which this one converts.
    let release: String
    let apply: @Sendable (inout OldFiles) throws(HostError) -> Void

    static let all: [Migration] = [
        Migration(release: "0.2", apply: takeFlagsFromLayout),
        Migration(release: "0.2", apply: keepNodePortsPrimary),
        Migration(release: "0.5", apply: markDroppedNodes),
        Migration(release: "0.6", apply: recordKindLabels),
        Migration(release: "0.7", apply: nameProcessRuntime),
        Migration(release: "0.7", apply: renameSchedulerFlag),
        Migration(release: "0.7", apply: mergeIntoOneFile),
    ]

    /// No flags were saved, so only the layout tells where a local cluster listens.
    private static func takeFlagsFromLayout(_ files: inout OldFiles) {
        guard files.flags == nil, files.host == nil, files.hasKeys, let layout = files.layout,
            layout.holdsAllReplicas, layout.externalStore == nil, let first = layout.replicas.first
        else { return }
        var flags: [String] = []
        let usual = ClusterShape()
        if first.storePort != usual.storePort { flags.append("--store-port=\(first.storePort)") }
        if first.apiPort != usual.apiPort { flags.append("--api-port=\(first.apiPort)") }
        if layout.replicas.contains(where: { $0.host != ClusterLayout.Replica.loopback }) {
            flags.append("--hosts=" + layout.replicas.map(\.host).joined(separator: ","))
        }
        if layout.isPlaintext { flags += ["--store-only", "--plaintext"] }
        if !flags.isEmpty { files.flags = ["flags": .array(flags.map(JSON.string))] }
    }

    /// In iptables mode, node ports listened only on the node's address. Later releases noted that
    /// for such a host, and it now becomes a setting.
    private static func keepNodePortsPrimary(_ files: inout OldFiles) {
        let flags: [JSON] = files.flags?["flags"]?.elements ?? []
        guard files.network?["proxyMode"] == "iptables",
            files.network?["primaryNodePorts"]?.boolValue ?? !files.hasLastKnown,
            !flags.contains(where: { $0.stringValue?.hasPrefix("--nodeport-addresses=") == true })
        else { return }
        var saved: JSON = files.flags ?? [:]
        saved["flags"] = .array(flags + ["--nodeport-addresses=primary"])
        files.flags = saved
    }

    /// A start with fewer nodes left the others' objects in the store.
    private static func markDroppedNodes(_ files: inout OldFiles) {
        guard files.host == nil, let layout = files.layout, !layout.isStoreOnly else { return }
        files.layout?.departingNodes = Set(layout.departingNodes + files.formerNodes)
            .subtracting(layout.nodes).sorted()
    }

    /// The labels that tell a kind file's nodes apart were only among the flags.
    private static func recordKindLabels(_ files: inout OldFiles) {
        guard files.layout?.kindLabels == nil else { return }
        var labels: [String: [String: String]] = [:]
        for flag in files.flags?["flags"]?.allStrings ?? [] {
            guard let match = flag.wholeMatch(of: /--kind-label=([^:]+):([^=]+)=(.*)/) else {
                continue
            }
            labels[String(match.1), default: [:]][String(match.2)] = String(match.3)
        }
        if !labels.isEmpty { files.layout?.kindLabels = labels }
    }

    /// A cluster without `runtime.json` had the process runtime, and keeps it.
    private static func nameProcessRuntime(_ files: inout OldFiles) {
        guard files.runtime == nil, let layout: ClusterLayout = files.layout,
            files.host?.path("identity", "isWitness") != true
        else { return }
        let hasRunNodes: Bool = layout.isBootstrapped && !layout.isRestored && !layout.nodes.isEmpty
        if hasRunNodes || files.network != nil || files.hasKubeconfig {
            files.runtime = ["runtime": "process"]
        }
    }

    /// Two flags named the scheduler's file.
    private static func renameSchedulerFlag(_ files: inout OldFiles) {
        guard let flags: [String] = files.flags?["flags"]?.allStrings else { return }
        files.flags?["flags"] = .array(
            flags.map {
                .string($0.replacing(/^--checked-scheduler-config=/, with: "--scheduler-config="))
            })
        if let origin: JSON = files.flags?.path("origins", "checked-scheduler-config") {
            files.flags?.set(origin, at: "origins", "scheduler-config")
        }
    }

    /// Each file becomes a section of `host.json`.
    private static func mergeIntoOneFile(_ files: inout OldFiles) throws(HostError) {
        var file: JSON = [:]
        file["member"] = files.host
        file["backups"] = files.backup
        file["clusterSettings"] = files.settings
        file["runtime"] = files.runtime.map { old in
            var runtime: JSON = old
            runtime["socket"] = old["socket"] ?? ""
            runtime["mirrors"] = old["mirrors"] ?? []
            return runtime
        }
        file["network"] = files.network.map { old in
            var network: JSON = old
            network["clusterCIDRFixed"] = old["clusterCIDRFixed"] ?? false
            if old["format"]?.intValue == 2 {
                network["ipv6"] = [
                    "service": old["serviceCIDRv6"] ?? .null,
                    "cluster": old["clusterCIDRv6"] ?? .null,
                ]
            }
            return network
        }
        file["settings"] = try files.flags.map(savedSettings)
        guard file != [:] else { return }
        file["format"] = 2
        files.converted = file
    }

    private static func savedSettings(_ old: JSON) throws(HostError) -> JSON {
        guard let texts: [String] = (old["flags"] ?? []).allStrings else {
            throw HostError("flags.json: bad flags")
        }
        var (flags, origins): ([JSON], JSON) = ([], old["origins"] ?? [:])
        for text in texts {
            let name = String(text.dropFirst(2).prefix { $0 != "=" })
            var flag: JSON = ["name": .string(name)]
            if text.contains("=") {
                flag["value"] = .string(String(text.dropFirst(name.count + 3)))
            }
            flags.append(flag)
            // The values of a configuration file were not among these flags.
            if origins[name] != "kind-config" { origins[name] = "command-line" }
        }
        var saved: JSON = ["flags": .array(flags), "origins": origins]
        saved["environment"] = ["values": old["environment"] ?? [:]]
        saved["configFolder"] = old["configFolder"]
        return saved
    }
}
