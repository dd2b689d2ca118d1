import ArgumentParser
import Basics
import CLI
import Configuration
import Documents
import HostFiles
import TestSupport
import Testing

struct InvocationTests {
    /// A value for each flag, followed by the flags that it needs. `@` is a temporary folder.
    private static let samples = """
        nodes=2; replicas=5; runtime=cri; container-runtime-endpoint=unix:///s; write-cni-config=d
        registry-mirror=a.test=http://b.test; registries=f; isolated; publish=[::1]:1:2/udp
        hosts=127.0.0.2 replicas=1; store-port=3379; api-port=7443; store-only; no-store-only
        plaintext store-only; read-leases; manifests=m; disable=dns,proxy; idle-tunnels=3
        log-level=error; log-format=json; plugin=/bin/sh; kubelet-arg=max-pods=9; offline-start=all
        scheduler-config=@/scheduler.yaml; proxy-mode=nftables
        service-cidr=10.1.0.0/16,fd00:1::/112; cluster-cidr=10.2.0.0/16,fd00:2::/56
        dns-upstream=a.test=[::1]:54; nodeport-addresses=primary; ingress-port=81
        ingress-tls-port=444; ingress-trusted-proxies=10.0.0.1; proxy-health-port=0
        ingress-proxy-protocol ingress-trusted-proxies=10.0.0.1; ingress-class=nginx
        ingress-default-certificate=f
        history-retention=0; volume-trash-retention=1h; scheduler-metrics-port=1
        proxy-metrics-port=2; ingress-access-log; kind-label=node-1:a=b; secrets-encryption
        audit-log-path=f; audit-policy-file=g audit-log-path=f; audit-log-maxsize=1
        audit-log-maxbackup=1; authentication-config=f; authorization-config=f; anonymous-auth=false
        oidc-issuer-url=u OIDC; oidc-client-id=i OIDC; oidc-ca-file=f OIDC; oidc-groups-claim=c OIDC
        oidc-username-claim=c OIDC; oidc-username-prefix=- OIDC; oidc-groups-prefix=p OIDC
        oidc-required-claim=a=b OIDC; oidc-signing-algs=ES256 OIDC; authorization-mode=RBAC
        authentication-token-webhook-config-file=g; authentication-token-webhook-version=v1 HOOKS
        authentication-token-webhook-cache-ttl=1s HOOKS; authorization-webhook-config-file=g HOOKS
        authorization-webhook-cache-authorized-ttl=1s HOOKS; authorization-webhook-version=v1 HOOKS
        authorization-webhook-cache-unauthorized-ttl=1s HOOKS; dashboard-oidc-client-id=i
        dashboard-oidc-client-secret-file=f; dashboard-oidc-scopes=s; backup-every=1h; backup-keep=2
        backup-dir=d; backup-repository=/r; backup-password-file=f
        backup-repository-keep=1d; restore=f; to-time=2026-11-22T20:47:39.5Z restore=f
        backup-identity=k restore=f; without-volumes restore=f; as-copy restore=f
        old-pki=d restore=f; dry-run restore=f
        corrupt-check-time=0s; snapshot-every=1h; snapshot-keep=2; snapshot-dir=d; archive
        store-endpoints=http://b:1; store-cacert=g ETCD; store-cert=g ETCD; store-key=g ETCD
        store-compaction-interval=0; server=b server=a; token=secret server=a; token-file=f server=a
        rejoin server=a; node-name=n; node-ip=192.0.2.1,2001:db8::1; node-external-ip=192.0.2.2
        node-label=a=b; node-taint=a:NoSchedule; cni-conf-dir=d; cni-bin-dir=d; tls-san=a.test
        api-address=none; address-pool=192.0.2.8/30; pod-network=direct; witness server=a
        leader-priority=3; kind-mount=node-1:/a:ro:/b; cluster-domain=a.test
        service-node-port-range=1-2; service-account-issuer=i; service-account-key-file=f
        service-account-signing-key-file=f; admission-control-config-file=@/admission.yaml
        agent-token=secret; agent-token-file=f
        """
        .replacing("OIDC", with: "oidc-issuer-url=a oidc-client-id=b")
        .replacing("ETCD", with: "store-endpoints=https://a:1 store-cert=c store-key=k")
        .replacing(
            "HOOKS",
            with: "authentication-token-webhook-config-file=f authorization-mode=Webhook"
                + " authorization-webhook-config-file=f")

    private let folder = TemporaryDirectory()

    private func host(_ command: String, _ words: [String]) throws -> HostSpecification {
        try #require(try Invocation([command, "--data-dir", folder.path] + words).configuration())
            .specification
    }

    private func configured(_ text: String) throws -> HostSpecification {
        try folder.write("config.yaml", Bytes(text.utf8))
        return try host("up", ["--config", folder.path + "/config.yaml"])
    }

    @Test(arguments: ["up", "server"])
    func everyFlagReachesTheValueAndItsEncoding(command: String) throws {
        let scheduler =
            "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration"
        try folder.write("scheduler.yaml", Bytes(scheduler.utf8))
        let admission =
            "{apiVersion: apiserver.config.k8s.io/v1, kind: AdmissionConfiguration, plugins: []}"
        try folder.write("admission.yaml", Bytes(admission.utf8))
        let table = SettingTable(try #require(HostCommandName(rawValue: command)))
        var untried = Set(
            table.settings.flatMap { [$0.name, table.opposite(of: $0.name) ?? $0.name] })
        #expect(untried.count > 90)
        for sample in Self.samples.split(whereSeparator: ";\n".contains) {
            var words = sample.split(separator: " ").map {
                "--\($0)".replacing("@", with: folder.path)
            }
            let flag = GivenFlag(written: words.removeFirst())
            guard untried.remove(flag.name) != nil else { continue }
            if command == "server", !words.contains("--server=a") { words.append("--cluster-init") }
            var changed = try host(command, words + [flag.description])
            #expect(changed.differences(from: try host(command, words)).count == 1, "\(flag)")

            #expect(try !changed.handOver().contains("\"secret\""))
            let decoded = try HostSpecification(decoding: changed.encoded())
            (changed.options.token, changed.options.apiAddress) = (nil, .none)
            changed.options.agentToken = nil
            #expect(decoded == changed, "\(flag)")
        }
        // These choose the directory, the process or a source, and are no settings.
        untried.subtract([
            "name", "data-dir", "config", "replica", "cluster-init", "describe-etcd-flags",
            "kind-config", "forget",
        ])
        #expect(untried == [])
    }

    @Test func aCommandWithoutFlagsHasTheValuesDefaults() throws {
        let plain = HostSpecification(directory: DataDirectory(folder.path), local: LocalOptions())
        #expect(try host("up", []).differences(from: plain) == [])
    }

    @Test func aBlankKeyThatTheCommandLineFillsIsNotRead() throws {
        #expect(throws: (any Error).self) { try configured("nodes:") }
        let filled = try host("up", ["--config", folder.path + "/config.yaml", "--nodes=2"])
        #expect(filled.local?.nodes == 2)
    }

    /// The warning must know every spelling of every option that takes one value.
    @Test func everySingleOptionIsWarnedOf() throws {
        var pending = Martlet.configuration.subcommands.map { (path: [String](), command: $0) }
        var tried: Set<String> = []
        while let (above, command) = pending.popLast() {
            let path = above + [command._commandName]
            pending += command.configuration.subcommands.map { (path, $0) }
            guard command.configuration.subcommands.isEmpty else { continue }
            for flag in try JSON.parse(command._dumpHelp()).path("command", "arguments")?.elements
                ?? []
            {
                let words = (flag["names"]?.elements ?? []).map {
                    ($0["kind"] == "long" ? "--" : "-") + ($0["name"]?.stringValue ?? "")
                }
                guard flag["kind"] == "option", flag["isRepeating"] != true, words.count > 1,
                    tried.insert(words.joined()).inserted
                else { continue }
                let warnings = Invocation(path + [words[0], "a", words[1], "b"]).warnings
                #expect(warnings.count == 1, "\(path) \(words)")
            }
        }
        #expect(tried.count > 4)
    }

    @Test(arguments: [
        ("start --nodes 1 --nodes=2", "nodes"), ("why -na --namespace b", "namespace"),
        ("agent --node-ip a --node-address b", "node-ip"), ("up --nodes 1 --nodes 1", ""),
        ("store get k --endpoints a --endpoints b", "endpoints"),
        ("up --disable a --disable b", ""),
        ("store put -- --endpoints=a --endpoints=b", ""),
    ])
    func aSecondValueIsWarnedOf(line: String, name: String) {
        let wanted = name.isEmpty ? [] : ["warning: --\(name) takes one value; the last one holds"]
        #expect(Invocation(line.split(separator: " ").map(String.init)).warnings == wanted)
    }

    @Test(arguments: [
        "nodes: 010\ningress-class: [no, 010]", "{nodes: 010, ingress-class: [no, 010]}",
        "  \"nodes\" :\n    &n 010 # ten\n  ingress-class:\n  - no\n  - *n",
        "{\n\t\"nodes\": 10,\n\t\"ingress-class\": [\"no\", \"010\"]\n}",
    ])
    func aFileMeansWhatTheFlagsMean(text: String) throws {
        let typed = try host("up", ["--nodes=010", "--ingress-class=no", "--ingress-class=010"])
        #expect(try configured(text).differences(from: typed) == [])
    }

    @Test(arguments: ["nodes:", "nodes: [1]", "archive: 1", "disable: [[dns]]", "node: 1", "- a"])
    func aFaultyFileIsRefused(text: String) {
        #expect(throws: (any Error).self) { try configured(text) }
    }

    /// A running supervisor gives this to the children of every later release.
    @Test func theFirstFormatIsRead() throws {
        let text = """
            {"format":1,"specification":{"directory":{"path":"/d"},"ingressClasses":[],
            "isForDevelopment":false,"remembered":{"flags":[],"environment":{"values":{}}},
            "local":{"hosts":[],"storePort":2379,"apiPort":7443,"isStoreOnly":false,"labels":{},
            "endsStoreOnly":false,"isPlaintext":false,"isIsolated":false,"published":[]},
            "store":{"hasReadLeases":false,"leaderPriority":0,"hashCheckMilliseconds":20000,
            "compactionSeconds":300,"snapshotsKept":10,"archives":false},
            "options":{"role":"server","rejoins":false,"labels":{},"taints":[],"isWitness":false,
            "tlsNames":[],"runtime":{"mirrors":[]},"backups":{"recipients":[]},
            "kubernetes":{"disabled":["dns"],"pluginPaths":[],"logsIngressRequests":false,
            "log":{"level":"info","isJSON":false},"kubeletArguments":[],
            "network":{"dnsUpstreams":[],"trustedProxies":[],"readsProxyHeader":false,
            "healthPort":10256},"access":{"auditLogMegabytesMax":100,"auditLogBackups":10,
            "encryptsSecrets":false,"signIn":{"values":{},"requiredClaims":[]}}}}}}
            """
        let decoded = try HostSpecification(decoding: Bytes(text.utf8))
        #expect(decoded.differences(from: try host("up", [])) == ["api-port", "disable"])
        let newer = text.replacing("\"format\":1", with: "\"format\":2")
        #expect(throws: (any Error).self) { try HostSpecification(decoding: Bytes(newer.utf8)) }
    }
}
