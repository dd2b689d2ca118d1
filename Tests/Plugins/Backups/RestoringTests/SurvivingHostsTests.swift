import Basics
import Catalogue
import Documents
import Kinds
import Objects
import Restoring
import Testing

struct SurvivingHostsTests {
    /// A claim, its volume and its pod, all of one name.
    private func workload(_ name: String, in namespace: String, on node: String) throws -> [Object]
    {
        let head: String = "name: \(name), namespace: \(namespace)"
        let texts: [(ResourceKind, String)] = [
            (
                .persistentVolumeClaim,
                """
                metadata: {\(head), ownerReferences: [{kind: Pod, uid: pod-\(name)}]}
                spec: {volumeName: \(name)}
                """
            ),
            (
                .persistentVolume,
                """
                metadata:
                  name: \(name)
                  annotations:
                    pv.kubernetes.io/provisioned-by: martlet.io/local-path
                    volume.kubernetes.io/selected-node: \(node)
                spec:
                  claimRef: {\(head)}
                  local: {path: /d/storage/\(name)}
                  persistentVolumeReclaimPolicy: Retain
                status: {phase: Bound}
                """
            ),
            (
                .pod,
                """
                metadata: {\(head), uid: pod-\(name)}
                spec: {nodeName: \(node)}
                status: {phase: Running, podIP: 10.244.2.2}
                """
            ),
        ]
        return try texts.map { Object(kind: $0, json: try YAML.parse(Bytes($1.utf8))) }
    }

    @Test func `A claim that had no data cannot find newer data under its volume's name`() throws {
        var unused: [Object] = try workload("unused", in: "db", on: "a1")
        unused[1].setAnnotation("martlet.io/volume-use", "unused")
        let pending: [Object] = ["db", "other"].map { namespace in
            let head: JSON = ["name": "pending", "namespace": .string(namespace), "uid": "old"]
            return Object(kind: .persistentVolumeClaim, json: ["metadata": head])
        }
        var random = SeededRandom(seed: 1)
        let hosts = SurvivingHosts(
            try workload("rows", in: "db", on: "s1") + unused + pending,
            placed: [VolumePlace(node: "s1", name: "rows")], server: "s1", random: &random)
        let written = Dictionary(hosts.writes.map { ($0.key, $0) }) { $1 }
        #expect(try #require(written[pending[0].key]).uid != "old")
        #expect(written[pending[1].key] == nil)
        #expect(written[unused[1].key]?.status["phase"] == "Released")
        let name: String = try #require(written[unused[0].key]?.spec["volumeName"]?.stringValue)
        let new: Object? = written[ResourceKind.persistentVolume.key(namespace: "", name: name)]
        #expect(name != "unused" && new?.annotation("martlet.io/volume-use") == "unused")
        #expect(hosts.names.isEmpty)
    }

    @Test(arguments: 0..<40 as Range<UInt64>)
    func `Only volumes with a copy are replaced, and their namespaces restart`(seed: UInt64)
        throws
    {
        var random = SeededRandom(seed: seed)
        let all = (0..<6).map { number in
            (
                name: "w\(number)", namespace: "n\(Int.random(in: 0..<3, using: &random))",
                node: Bool.random(using: &random) ? "s1" : "a1",
                hasCopy: Bool.random(using: &random)
            )
        }
        let before: [Object] = try all.flatMap {
            try workload($0.name, in: $0.namespace, on: $0.node)
        }
        let placed = Set(all.filter(\.hasCopy).map { VolumePlace(node: $0.node, name: $0.name) })
        let hosts = SurvivingHosts(before, placed: placed, server: "s1", random: &random)
        #expect(Set(hosts.writes.map(\.key)).count == hosts.writes.count)
        let after = Dictionary((before + hosts.writes).map { ($0.key, $0) }) { $1 }
        func stored(_ kind: ResourceKind, _ namespace: String, _ name: String) throws -> Object {
            try #require(after[kind.key(namespace: namespace, name: name)])
        }
        for one in all {
            let copies = all.filter { $0.namespace == one.namespace && $0.hasCopy }
            let claim: Object = try stored(.persistentVolumeClaim, one.namespace, one.name)
            let name: String = try #require(claim.spec["volumeName"]?.stringValue)
            let isReplaced: Bool = one.hasCopy && one.node == "a1"
            #expect(hosts.names[VolumePlace(node: one.node, name: one.name)] ?? one.name == name)
            #expect((name != one.name) == isReplaced)
            let old: Object = try stored(.persistentVolume, "", one.name)
            #expect(old.status["phase"] == (isReplaced ? "Released" : "Bound"))
            let volume: Object = try stored(.persistentVolume, "", name)
            #expect(volume.spec.path("local", "path") == .string("/d/storage/" + name))
            #expect(volume.spec["persistentVolumeReclaimPolicy"] == "Retain")
            let isHeld: Bool = isReplaced || one.node == "s1" && copies.contains { $0.node == "a1" }
            #expect((volume.annotation("martlet.io/swap-hold") != nil) == isHeld)
            let pod: Object = try stored(.pod, one.namespace, one.name)
            let restarts: Bool = one.node == "a1" && !copies.isEmpty
            #expect((pod.uid != "pod-" + one.name) == restarts)
            #expect((pod.status["podIP"] == nil) == restarts)
            #expect(claim.metadata["ownerReferences"]?.elements.first?["uid"] == .string(pod.uid))
        }
    }
}
