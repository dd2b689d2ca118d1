import Basics
package import HostFiles
import PluginParameters
import SignIn

/// The rules that span several flags. The declarations check each flag by itself.
extension HostConfiguration {
    /// The first of these flags that only a joined host takes, with its dashes.
    package static func joiningFlag(among flags: [GivenFlag], of table: SettingTable) -> String? {
        let given: Set<String> = flags.names
        let joining: [HostSetting] =
            table.settings.filter { $0.section == .joining }
            + table.settings.filter { $0.section == .common || $0.name == "manifests" }
        return joining.first { !given.isDisjoint(with: $0.spellings) }.map { "--" + $0.name }
    }

    func check(_ asked: FlagSources) throws(FlagError) {
        try checkForgotten(asked)
        try refuse(
            "--forget is for a whole host, and this runs a single process",
            if: has("forget") && !asked.command.isLocal && !facts.runsJoinedHost)
        try checkShared(typed: asked.commandLine + asked.config.flags)
        switch asked.command {
        case .start, .up:
            try checkServers()
            try checkLocal()
        case .server:
            try checkServers()
            try checkJoining()
            try checkServer(configPath: asked.configPath)
        case .agent:
            try checkJoining()
            try checkAgent(configPath: asked.configPath)
        case .network: break
        }
    }

    private var options: HostOptions { specification.options }
    private var joiningFlag: String? { Self.joiningFlag(among: flags, of: table) }
    private var hasIngress: Bool { specification.kubernetes.isEnabled(.ingress) }

    private func has(_ name: String) -> Bool { flags.contains { $0.name == name } }

    private func refuse(_ message: @autoclosure () -> String, if isWrong: Bool) throws(FlagError) {
        if isWrong { throw FlagError(message()) }
    }

    private func require(_ needed: String, for names: String...) throws(FlagError) {
        for name in names {
            try refuse("--\(name) needs --\(needed)", if: has(name) && !has(needed))
        }
    }

    private func exclude(_ other: String, from names: String...) throws(FlagError) {
        for name in names {
            try refuse("--\(name) does not go with --\(other)", if: has(name) && has(other))
        }
    }

    private func checkShared(typed: [GivenFlag]) throws(FlagError) {
        let kubernetes: KubernetesOptions = specification.kubernetes
        let network: NetworkOptions = kubernetes.network
        try refuse(
            "--ingress-port and --ingress-tls-port must differ",
            if: network.ingressPort != nil && network.ingressPort == network.ingressTLSPort)
        let own: String = network.clusterDomain ?? ((try? stored.network) ?? .init()).domain
        for upstream in network.dnsUpstreams where ".\(upstream.domain)".hasSuffix("." + own) {
            throw FlagError(
                "--dns-upstream \(upstream.domain)=\(upstream): the cluster answers for"
                    + " \(upstream.domain)")
        }
        try require("ingress-trusted-proxies", for: "ingress-proxy-protocol")
        try refuse(
            "--scheduler-metrics-port and --proxy-metrics-port must differ",
            if: kubernetes.proxyMetricsPort ?? 0 > 0
                && kubernetes.proxyMetricsPort == kubernetes.schedulerMetricsPort)
        try require("audit-log-path", for: "audit-policy-file")
        try refuse(
            "--audit-log-path must name a file",
            if: typed.contains { $0.name == "audit-log-path" && ["", "-"].contains($0.value) })
        for flag in typed where flag.value == "-" && table[flag.name]?.isPath == true {
            throw FlagError("--\(flag.name) takes a path and not -; write ./- for a path named -")
        }
        do { try kubernetes.access.signIn.check() } catch { throw FlagError(error.description) }
    }

    /// For the commands that may run a server.
    private func checkServers() throws(FlagError) {
        try require("store-endpoints", for: "store-cacert", "store-cert", "store-key")
        try refuse(
            "--store-cert and --store-key go together", if: has("store-cert") != has("store-key"))
        try refuse("--backup-dir must name a directory", if: options.backups.folder == "")
        try require("restore", for: "as-copy", "old-pki", "dry-run")
        try refuse(
            "--to-time, --backup-identity and --without-volumes need --restore",
            if: !has("restore")
                && ["to-time", "backup-identity", "without-volumes"].contains(where: has))
        guard has("store-endpoints") else { return }
        try refuse(
            "--history-retention applies to Martlet's own store; with --store-endpoints, use"
                + " --store-compaction-interval", if: has("history-retention"))
        try exclude("store-endpoints", from: "restore", "witness", "leader-priority")
        try refuse(
            "the --backup flags do not go with --store-endpoints", if: !options.backups.isEmpty)
    }

    private func requireIngressForClasses(_ isRun: Bool) throws(FlagError) {
        try refuse(
            "--ingress-class needs the ingress, which these flags do not start",
            if: has("ingress-class") && !(isRun && hasIngress))
    }

    private func checkLocal() throws(FlagError) {
        let local: LocalOptions = specification.local ?? LocalOptions()
        if let count = local.replicas {
            try refuse("--replicas is 1, 3 or 5, not \(count)", if: ![1, 3, 5].contains(count))
        }
        try requireIngressForClasses(!local.isStoreOnly)
        try require("store-only", for: "plaintext")
        try checkMounts(local)
        if local.isStoreOnly {
            try refuse("--store-only or --no-store-only, not both", if: local.endsStoreOnly)
            try exclude("store-only", from: "manifests")
            try refuse(
                "--store-endpoints and --store-only leave nothing to run",
                if: has("store-endpoints"))
        }
        // The start itself refuses a layout that cannot be read.
        let count: Int =
            local.replicas ?? (try? stored.layout)?.replicas.count ?? ClusterShape().replicaCount
        try refuse(
            "--hosts names \(local.hosts.count) addresses for \(count) replicas",
            if: has("hosts") && local.hosts.count != count)
        for host in local.hosts {
            try refuse(
                "--hosts: \(host) is not an IPv4 address",
                if: host.contains(":") || IPAddress(host)?.description != host)
            try refuse(
                "--plaintext is for loopback, not for \(host)",
                if: local.isPlaintext && !host.hasPrefix("127."))
        }
        for (flag, port, span) in [
            ("--store-port", local.storePort, 10 * (count - 1) + 1),
            ("--api-port", local.apiPort, count - 1),
        ] where port < 1 || port > 65_535 - span {
            throw FlagError("\(flag) \(port) leaves no room for \(count) replicas")
        }
    }

    private func checkMounts(_ local: LocalOptions) throws(FlagError) {
        let kept: RuntimeSettings.Kind? = stored.hasLayout ? (try? stored.runtime)?.kind : nil
        let runtime: RuntimeSettings.Kind? = options.runtime.kind ?? kept
        try refuse(
            "a kind file's extraMounts need --runtime containerd or cri; take them out of the file,"
                + " and give it to --kind-config again",
            if: local.mounts != nil
                && (local.isStoreOnly || runtime == .process || runtime == .simulated))
    }

    private func checkJoining() throws(FlagError) {
        try refuse(
            "--runtime simulated is for a local cluster", if: options.runtime.kind == .simulated)
        try refuse("pass --token or --token-file, not both", if: has("token") && has("token-file"))
        try require("server", for: "rejoin")
    }

    private func checkServer(configPath: String?) throws(FlagError) {
        if has("cluster-init") {
            try refuse(
                "pass --cluster-init on the first server and --server on others", if: has("server"))
            try refuse(
                "--cluster-init takes no token of `martlet token create`, but a secret of your own",
                if: flags.value(of: "token").flatMap { JoinToken($0) } != nil)
            try refuse(
                "a witness joins a cluster: pass --server, not --cluster-init", if: has("witness"))
        }
        try exclude("agent-token-file", from: "agent-token")
        try require("cluster-init", for: "restore")
        try refuse(
            "--write-cni-config does not go with --pod-network cni",
            if: options.podNetwork == .cni && has("write-cni-config"))
        try refuse(
            "a witness takes no --leader-priority", if: has("witness") && has("leader-priority"))
        if let flag: String = joiningFlag {
            try refuse("\(flag) does not go with --replica", if: has("replica"))
            try refuse(
                "\(flag) needs --cluster-init or --server",
                if: !has("cluster-init") && !has("server") && !stored.isJoined)
        }
        try requireIngressForClasses(facts.runsJoinedHost && !has("witness"))
        guard !facts.runsJoinedHost else { return }
        try refuse(
            "the --backup flags need --cluster-init or --server", if: !options.backups.isEmpty)
        if let configPath, !has("replica"), !has("store-endpoints") {
            throw FlagError("\(configPath) must set cluster-init or server")
        }
        try refuse(
            "--api-port needs --store-endpoints without --replica",
            if: has("api-port") && (has("replica") || !has("store-endpoints")))
    }

    private func checkAgent(configPath: String?) throws(FlagError) {
        if let flag: String = joiningFlag {
            try refuse(
                "\(flag) does not go with --node; did you mean --node-name?", if: has("node"))
            try refuse("\(flag) needs --server", if: !has("server") && !stored.isJoined)
        }
        guard facts.runsJoinedHost, !has("server"), !stored.isJoined else { return }
        throw FlagError(
            configPath.map { "\($0) must set server, and token or token-file" }
                ?? "this host has not joined a cluster; pass --server and --token")
    }
}
