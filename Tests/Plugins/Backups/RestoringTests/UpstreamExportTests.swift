import Basics
import Diagnosis
import Documents
import Host
import Objects
import Restoring
import Store
import Testing

extension UpstreamExport {
    /// What kube-apiserver finds at `/registry/PATH`.
    fileprivate mutating func exported(_ path: String, _ yaml: String, lease: Int64 = 0) throws
        -> JSON?
    {
        let value = StoredValue.encode(try YAML.parse(Bytes(yaml.utf8)))
        return try convert(entry("/registry/" + path, value, lease: lease)).map {
            try JSON.parse($0)
        }
    }

    fileprivate var report: String { findings.lines.joined(separator: "\n") }
}

private func entry(_ key: String, _ value: Bytes, lease: Int64 = 0) -> KeyValue {
    KeyValue(
        key: Bytes(key.utf8), value: value, createRevision: 2, modRevision: 2, version: 1,
        lease: lease)
}

private func volume(on node: String, use: String = "used", message: String = "none") -> String {
    """
    metadata:
      name: pvc-1
      annotations:
        pv.kubernetes.io/provisioned-by: martlet.io/local-path
        volume.kubernetes.io/selected-node: \(node)
        martlet.io/volume-use: \(use)
    spec:
      claimRef: {namespace: shop, name: data}
      local: {path: /old/storage/pvc-1}
    status: {message: \(message)}
    """
}

struct UpstreamExportTests {
    @Test func `A volume gets the present folder of its node`() throws {
        var export = UpstreamExport()
        let node = try export.exported(
            "minions/a",
            """
            metadata:
              name: a
              annotations: {martlet.io/local-storage-path: /new/storage, team: x}
            status: {conditions: [{type: ClockSkewed}, {type: KernelDeadlock}]}
            """)
        #expect(node?.path("metadata", "annotations") == ["team": "x"])
        #expect(node?.path("status", "conditions") == [["type": "KernelDeadlock"]])
        let used = try export.exported("persistentvolumes/pvc-1", volume(on: "a"))
        #expect(used?.path("spec", "local", "path") == "/new/storage/pvc-1")
        let annotations = used?.path("metadata", "annotations")
        #expect(annotations?["pv.kubernetes.io/provisioned-by"] == "rancher.io/local-path")
        #expect(annotations?["martlet.io/volume-use"] == JSON?.none)
        let stranded = try export.exported("persistentvolumes/pvc-1", volume(on: "gone"))
        #expect(stranded?.path("spec", "local", "path") == "/old/storage/pvc-1")
    }

    @Test(arguments: MeasuredCondition.allCases.map(\.rawValue) + [StallCondition.type])
    func `A Node loses each condition that only an agent reports`(type: String) throws {
        var export = UpstreamExport()
        let node = try export.exported(
            "minions/a", "{metadata: {name: a}, status: {conditions: [{type: \(type)}]}}")
        #expect(node?.path("status", "conditions")?.arrayValue?.count == 0)
    }

    @Test func `The kubelet creates the directory of a volume that no pod has had`() throws {
        var export = UpstreamExport()
        let unused = try export.exported("persistentvolumes/pvc-1", volume(on: "a", use: "unused"))
        #expect(unused?.path("spec", "local") == JSON?.none)
        #expect(unused?.path("spec", "hostPath", "path") == "/old/storage/pvc-1")
        #expect(unused?.path("spec", "hostPath", "type") == "DirectoryOrCreate")
    }

    @Test func `A volume that has moved in as a hostPath leaves as one`() throws {
        var export = UpstreamExport()
        let text = volume(on: "a", use: "used\n    martlet.io/former-source: hostPath")
        let left = try export.exported("persistentvolumes/pvc-1", text)
        #expect(left?.path("spec", "local") == JSON?.none)
        #expect(left?.path("spec", "hostPath", "path") == "/old/storage/pvc-1")
        #expect(left?.path("spec", "hostPath", "type") == "Directory")
    }

    @Test func `A held volume or an unreadable value stops the export`() {
        var export = UpstreamExport()
        let held = volume(on: "a", message: "held for the move 7")
        #expect(throws: HostError.self) { try export.exported("persistentvolumes/pvc-1", held) }
        #expect(throws: HostError.self) { try export.convert(entry("/registry/pods/a/b", [1])) }
    }

    @Test func `Only the DNS Service of Martlet is left out, with what belongs to it`() throws {
        for manager in ["martlet", "Helm"] {
            var export = UpstreamExport()
            let head = "name: kube-dns, namespace: kube-system"
            let labels = "app.kubernetes.io/managed-by: \(manager), kubernetes.io/service-name: "
            let object = "metadata: {\(head), labels: {\(labels)kube-dns}}"
            for path in ["services/specs", "services/endpoints", "endpointslices"] {
                _ = try export.exported(path + "/kube-system/kube-dns", object)
            }
            _ = try export.exported(
                "ipaddresses/10.96.0.10",
                "{metadata: {name: 10.96.0.10}, spec: {parentRef: {resource: services, \(head)}}}")
            #expect(export.findings.count == (manager == "martlet" ? 0 : 4))
        }
    }

    @Test func `Routes keep only the status of other controllers`() throws {
        var export = UpstreamExport()
        let group = "gateway.networking.k8s.io"
        let own = "{controllerName: martlet.io/gateway}"
        let route = try export.exported(
            "\(group)/httproutes/shop/web",
            "{metadata: {name: web}, status: {parents: [\(own), {controllerName: other}]}}")
        #expect(route?.path("status", "parents") == [["controllerName": "other"]])
        _ = try export.exported(
            "\(group)/gatewayclasses/martlet", "{metadata: {name: martlet}, spec: \(own)}")
        #expect(export.findings.count == 1)
        #expect(export.report.contains("Martlet's own gatewayclass/martlet"))
    }

    @Test func `The report names what Kubernetes will not enforce or hold`() throws {
        var export = UpstreamExport()
        _ = try export.exported(
            "namespaces/copy", "metadata: {name: copy, labels: {martlet.io/cut-off: namespace}}")
        _ = try export.exported("leases/kube-system/brief", "metadata: {name: brief}", lease: 7)
        for key in ["/martlet/revoked-hosts/1", "/martlet/journal", "/stock/apples"] {
            _ = try export.convert(entry(key, []))
        }
        #expect(export.findings.count == 1)
        for text in ["the pods in copy", "1 removed host ", "1 key of other programs"] {
            #expect(export.report.contains(text))
        }
    }

    @Test(arguments: 0..<20 as Range<UInt64>)
    func `Services keep their bytes, and the range covers their node ports`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var export = UpstreamExport()
        let ports: [Int] = (0..<3).map { _ in 29_500 + random.below(3_800) }
        for port in ports {
            let text = #"{"metadata":{"name":"a"},"spec":{"ports":[{"nodePort":\#(port)}]}}"#
            let value = StoredValue.encode(try JSON.parse(text))
            let exported = try export.convert(entry("/registry/services/specs/shop/a", value))
            #expect(exported == Bytes(text.utf8))
        }
        let (low, high) = (ports.reduce(30_000, min), ports.reduce(32_767, max))
        #expect(export.findings.nodePorts(covering: 30_000...32_767) == low...high)
    }
}
