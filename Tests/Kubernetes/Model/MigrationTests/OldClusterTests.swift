import Basics
import Documents
import Kinds
import Migration
import Objects
import Testing

extension UpstreamImport {
    /// Converts an object whose UID is its name. `path` is `NAME` or `NAMESPACE/NAME`.
    @discardableResult
    fileprivate mutating func add(
        _ kind: ResourceKind, _ path: String, metadata: JSON = [:], _ fields: JSON = [:]
    ) throws -> Object? {
        let parts = path.split(separator: "/").map { JSON.string(String($0)) }
        var object = Object(kind: kind, json: fields)
        object.json["apiVersion"] = .string(kind.apiVersion)
        object.json["kind"] = .string(kind.kind)
        object.json["metadata"] = metadata
        (object.metadata["name"], object.metadata["uid"]) = (parts.last, parts.last)
        object.metadata["namespace"] = parts.dropLast().first
        return try convert(key: object.key, value: object.json.bytes()).map {
            Object(kind: kind, json: try StoredValue($0).decode())
        }
    }
}

/// What stays of a cluster that moves in.
@Suite struct OldClusterTests {
    private func owned(by name: JSON) -> JSON {
        [
            "ownerReferences": [
                [
                    "apiVersion": "apps/v1", "kind": "X", "name": name, "uid": name,
                    "controller": true,
                ]
            ]
        ]
    }

    private func template(_ pod: JSON) -> JSON { ["spec": ["template": ["spec": pod]]] }

    @Test func aReplacedPartStaysBehindWithAllThatItOwns() throws {
        for isReplaced in [true, false] {
            var importer = UpstreamImport(keys: nil)
            if !isReplaced { importer.replacedParts = [] }
            let plugin = template([
                "hostNetwork": true,
                "volumes": [["name": "c", "hostPath": ["path": "/etc/cni/net.d/"]]],
            ])
            let results = [
                try importer.add(.service, "kube-system/kube-dns"),
                try importer.add(.daemonSet, "net/any-plugin", plugin),
                try importer.add(.deployment, "kube-system/coredns"),
                try importer.add(.replicaSet, "kube-system/set", metadata: owned(by: "coredns")),
                try importer.add(.pod, "kube-system/pending", metadata: owned(by: "set")),
            ]
            #expect(results.allSatisfy { ($0 == nil) == isReplaced })
            #expect(try importer.add(.deployment, "shop/coredns") != nil)
            #expect(importer.replaced[.dns] == (isReplaced ? ["kube-system/coredns"] : nil))
            #expect(importer.omissions.isEmpty)
        }
    }

    @Test func onlyFinalizersWithoutAControllerGo() throws {
        var importer = UpstreamImport(keys: nil)
        let old: JSON = "service.kubernetes.io/load-balancer-cleanup"
        let mixed = try importer.add(
            .service, "shop/a", metadata: ["finalizers": [old, "wrangler.cattle.io/rancher"]])
        #expect(mixed?.finalizers == ["wrangler.cattle.io/rancher"])
        let doomed: JSON = ["finalizers": [old], "deletionTimestamp": "2026-01-02T03:04:05Z"]
        #expect(try importer.add(.service, "shop/b", metadata: doomed) == nil)
    }

    @Test func aServerOfK3sTellsItsSettings() throws {
        var importer = UpstreamImport(keys: nil)
        let words: JSON = [
            "server", "--cluster-init", "--cluster-cidr", "10.8.0.0/14,fd00:8::/48",
            "--cluster-domain", "corp.test", "--kube-apiserver-arg", "oidc-client-id=a=b",
            "--service-node-port-range", "80-9000",
        ]
        let text = JSON.string(String(decoding: words.bytes(), as: UTF8.self))
        let labels: JSON = [
            "disk": "fast", "kubernetes.io/arch": "arm64",
            "node.kubernetes.io/instance-type": "k3s",
        ]
        let taints: JSON = [
            ["key": "gpu", "effect": "NoSchedule"],
            ["key": "node.kubernetes.io/unreachable", "effect": "NoExecute"],
        ]
        try importer.add(
            .node, "s1", metadata: ["annotations": ["k3s.io/node-args": text], "labels": labels],
            ["spec": ["taints": taints]])
        let old = importer.old
        #expect(old.podRange(isIPv6: false)?.description == "10.8.0.0/14")
        #expect(old.podRange(isIPv6: true)?.description == "fd00:8::/48")
        #expect(old.issuers == ["https://kubernetes.default.svc.corp.test"])
        #expect(old.nodePortRange == "80-9000")
        #expect(ImportFindings.unmovedFlags(of: old) == ["oidc-client-id"])
        #expect(old.nodes["s1"]?.path("metadata", "labels") == ["disk": "fast"])
        #expect(old.nodes["s1"]?.path("spec", "taints")?.elements.map { $0["key"] } == ["gpu"])
    }

    @Test func theAllocatorsRecordsTellBothFamilies() throws {
        var importer = UpstreamImport(keys: nil)
        for (name, range) in [
            ("secondaryserviceips", "fd00:43::/112"), ("serviceips", "10.43.0.0/16"),
        ] {
            let field: Bytes = [0x0a, 2, 0x12, 0, 0x12, UInt8(range.utf8.count)] + range.utf8
            _ = try importer.convert(
                key: Bytes("/registry/ranges/\(name)".utf8),
                value: Bytes("k8s\0".utf8) + field + [0x1a])
        }
        #expect(importer.old.serviceRanges.map(\.description) == ["fd00:43::/112", "10.43.0.0/16"])
    }

    @Test(arguments: 0..<50)
    func aGuessedPodRangeHoldsAllNodes(seed: Int) throws {
        var random = SeededRandom(seed: UInt64(seed))
        var importer = UpstreamImport(keys: nil)
        try importer.add(.serviceCIDR, "kubernetes", ["spec": ["cidrs": ["10.43.0.0/16"]]])
        let ranges = (0..<Int.random(in: 1...4, using: &random)).map { _ in
            "10.\(Int.random(in: 44...47, using: &random))"
                + ".\(Int.random(in: 0...255, using: &random)).0/24"
        }
        for (number, range) in ranges.enumerated() {
            try importer.add(.node, "n\(number)", ["spec": ["podCIDR": .string(range)]])
        }
        let guess = try #require(importer.old.podRange(isIPv6: false))
        #expect((14...16).contains(guess.prefixLength))
        #expect(ranges.allSatisfy { IPNetwork($0).map { guess.contains($0.base) } == true })
    }

    @Test func aCorefileTellsTheDomainAndWhatLosesItsEffect() throws {
        var importer = UpstreamImport(keys: nil)
        let text = """
            .:53 {
                # rewrite name a b
                hosts {
                    192.0.2.50 nas.corp.test
                }
                kubernetes corp.test. in-addr.arpa {
                    pods insecure
                }
                forward . /etc/resolv.conf {
                    max_concurrent 1000
                }
            }
            consul:53 {
                forward . 192.0.2.9
            }
            """
        try importer.add(.configMap, "kube-system/coredns", ["data": ["Corefile": .string(text)]])
        #expect(importer.old.domain == "corp.test")
        #expect(importer.old.unservedDNSLines == ["forward . 192.0.2.9"])
    }

    @Test func onlyAVolumeOnOneNodeIsAdopted() throws {
        var importer = UpstreamImport(keys: nil)
        try importer.add(
            .node, "a1.corp.test", metadata: ["labels": ["kubernetes.io/hostname": "a1"]])
        func volume(_ name: String, _ rule: JSON) throws -> Object? {
            let affinity: JSON = ["required": ["nodeSelectorTerms": [["matchExpressions": [rule]]]]]
            return try importer.add(
                .persistentVolume, name,
                metadata: [
                    "annotations": ["pv.kubernetes.io/provisioned-by": "rancher.io/local-path"]
                ],
                ["spec": ["hostPath": ["path": "/opt/a"], "nodeAffinity": affinity]])
        }
        let own = try volume(
            "own", ["key": "kubernetes.io/hostname", "operator": "In", "values": ["a1"]])
        #expect(own?.annotation("volume.kubernetes.io/selected-node") == "a1.corp.test")
        #expect(own?.spec["local"] == ["path": "/opt/a"] && own?.spec["hostPath"] == nil)
        #expect(own?.annotation("martlet.io/former-source") == "hostPath")
        let shared = try volume("shared", ["key": "kubernetes.io/hostname", "operator": "Exists"])
        #expect(shared?.annotation("martlet.io/adopted") == nil)
        #expect(importer.findings.adopted == ["a1.corp.test": ["own"]])
        #expect(importer.findings.staticVolumes == ["shared"])
    }

    @Test func aBarePodWaitsForItsNodeDespiteItsTaint() throws {
        var importer = UpstreamImport(keys: nil)
        importer.keepsNodes = true
        try importer.add(
            .node, "a1", ["spec": ["taints": [["key": "gpu", "effect": "NoSchedule"]]]])
        let pod = try #require(try importer.add(.pod, "shop/a", ["spec": ["nodeName": "a1"]]))
        let required: JSON? = pod.spec.path(
            "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
        let rule: JSON = ["key": "metadata.name", "operator": "In", "values": ["a1"]]
        let expected: JSON = ["nodeSelectorTerms": [["matchFields": [rule]]]]
        #expect(required == expected)
        #expect(pod.spec["nodeName"]?.stringValue == nil)
        #expect(pod.spec["tolerations"]?.elements.last?["key"]?.stringValue == "gpu")
    }

    @Test func noNodeOwnsWhatStays() throws {
        var importer = UpstreamImport(keys: nil)
        let node: JSON = ["apiVersion": "v1", "kind": "Node", "name": "a", "uid": "a"]
        let other: JSON = ["apiVersion": "longhorn.io/v1", "kind": "Node", "name": "b", "uid": "b"]
        let kept = try importer.add(
            .configMap, "shop/a", metadata: ["ownerReferences": [node, other]])
        #expect(kept?.ownerReferences.map(\.uid) == ["b"])
    }

    @Test func someNodeServesLoadBalancers() throws {
        var importer = UpstreamImport(keys: nil)
        let key = "node.kubernetes.io/exclude-from-external-load-balancers"
        var labels: JSON = [:]
        labels[key] = "true"
        try importer.add(.node, "s1", metadata: ["labels": labels])
        #expect(importer.old.nodes["s1"]?.path("metadata", "labels")?[key]?.stringValue == nil)
        try importer.add(.node, "a1")
        #expect(importer.old.nodes["s1"]?.path("metadata", "labels")?[key]?.stringValue == "true")
    }

    @Test(arguments: ["cluster.local/local-path-provisioner", "corp.test/disks"])
    func aProvisionerIsLeftOutOnlyIfItsClassIsAdopted(name: String) throws {
        var importer = UpstreamImport(keys: nil)
        let main: JSON = ["name": "c", "command": ["start", "--provisioner-name", .string(name)]]
        let workload = try importer.add(
            .deployment, "disks/local-path-provisioner", template(["containers": [main]]))
        let kept = try importer.add(.storageClass, "a", ["provisioner": .string(name)])
        let isAdopted: Bool = name.hasPrefix("cluster.local")
        #expect((workload == nil) == isAdopted)
        #expect(
            kept?.json["provisioner"]?.stringValue == (isAdopted ? "martlet.io/local-path" : name))
    }

    @Test func chainedPluginsAreNotThePodNetworkAndAnyMetalLBIsFound() throws {
        var importer = UpstreamImport(keys: nil)
        let volume: JSON = ["name": "c", "hostPath": ["path": "/etc/cni/net.d"]]
        try importer.add(.daemonSet, "a/istio-cni-node", template(["volumes": [volume]]))
        try importer.add(
            .daemonSet, "a/kube-multus-ds", template(["hostNetwork": true, "volumes": [volume]]))
        #expect(importer.replaced == [.chainedPlugins: ["a/istio-cni-node", "a/kube-multus-ds"]])
        let main: JSON = ["name": "c", "image": "bitnami/metallb-controller:0.14"]
        try importer.add(.deployment, "a/b", template(["containers": [main]]))
        #expect(importer.findings.hasMetalLB)
    }

    @Test func policiesThatNothingEnforcedAreFound() throws {
        func isDormant(k3s flag: String? = nil, plugin: String? = nil) throws -> Bool {
            var importer = UpstreamImport(keys: nil)
            if let flag {
                let words = JSON.string(#"["server", "\#(flag)"]"#)
                try importer.add(.node, "a", metadata: ["annotations": ["k3s.io/node-args": words]])
            }
            let volume: JSON = ["name": "c", "hostPath": ["path": "/etc/cni/net.d"]]
            let pod: JSON = template(["hostNetwork": true, "volumes": [volume]])
            if let plugin { try importer.add(.daemonSet, "net/" + plugin, pod) }
            #expect(!importer.hasDormantPolicies)
            try importer.add(.networkPolicy, "shop/deny")
            return importer.hasDormantPolicies
        }
        #expect(try isDormant(k3s: "--disable-network-policy"))
        #expect(try isDormant(plugin: "kube-flannel-ds"))
        #expect(try !isDormant(k3s: "--cluster-init"))
        #expect(try !isDormant(k3s: "--disable-network-policy", plugin: "cilium"))
    }

    @Test(arguments: ["policy", "kube-system"])
    func aWebhookBlocksUnlessItExemptsItsOwnNamespace(exempt: String) throws {
        var importer = UpstreamImport(keys: nil)
        let others: JSON = [
            "key": "kubernetes.io/metadata.name", "operator": "NotIn", "values": [.string(exempt)],
        ]
        let rule: JSON = ["apiGroups": [""], "resources": ["pods"], "operations": ["CREATE"]]
        let webhook: JSON = [
            "name": "a.b.test", "clientConfig": ["service": ["namespace": "policy", "name": "a"]],
            "namespaceSelector": ["matchExpressions": [others]], "rules": [rule],
        ]
        try importer.add(.validatingWebhookConfiguration, "hook", ["webhooks": [webhook]])
        #expect(importer.findings.blockingWebhooks == (exempt == "policy" ? [] : ["hook"]))
    }

    @Test func whoHoldsTheWebPortsIsFound() throws {
        var importer = UpstreamImport(keys: nil)
        let port: JSON = ["name": "c", "ports": [["containerPort": 80]]]
        try importer.add(.deployment, "shop/inside", template(["containers": [port]]))
        try importer.add(
            .daemonSet, "edge/nginx", template(["hostNetwork": true, "containers": [port]]))
        try importer.add(.service, "shop/inside", ["spec": ["ports": [["port": 80]]]])
        try importer.add(
            .service, "edge/traefik", ["spec": ["type": "LoadBalancer", "ports": [["port": 443]]]])
        #expect(importer.findings.webPortHolders == ["edge/nginx", "edge/traefik"])
    }
}
