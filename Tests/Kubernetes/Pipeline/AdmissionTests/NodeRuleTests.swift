import Basics
import Documents
import Identity
import Kinds
import NodeGate
import Objects
import Pipeline
import Store
import TestSupport
import Testing

/// What a node may do even with every permission, and what pods may refer to.
@Suite(.timeLimit(.minutes(2)))
struct NodeRuleTests {
    private let node = WriteOptions(user: .node("n1"), fieldManager: "kubelet")
    private let mirror = "annotations: {kubernetes.io/config.mirror: x}"
    private let main = "containers: [{name: c, image: i}]"
    private let token = "{serviceAccountToken: {path: t}}"

    private func create(
        _ f: Fixture, _ kind: ResourceKind, _ name: String, _ fields: String
    ) async throws {
        let object = Object(kind: kind, json: try f.document(kind, name, fields))
        _ = try await f.pipeline.create(kind, object.json, namespace: object.namespace, node)
    }

    private func patch(
        _ f: Fixture, _ kind: ResourceKind, _ name: String, _ part: Subresource, _ text: String
    ) async throws {
        var options = node
        options.authorized = AccessRequest(verb: "patch", resource: kind.plural)
        let change = try yaml(text)
        _ = try await f.pipeline.update(
            kind, namespace: "ns", name: name, subresource: part, options
        ) { MergePatch.apply(change, to: $0.json) }
    }

    @Test func aNodeSeesOnlyThePresentValueOfASecret() async throws {
        try await Fixture.run { f in
            let first = try await f.create(.secret, "s", "data: {k: YQ==}")
            try await f.delete(.secret, "s")
            try await f.create(.secret, "s", "data: {k: Yg==}")
            let last = try await f.update(.secret, "s") { $0["data"] = ["k": "Yw=="] }.revision
            try await f.pod("p", "nodeName: n1, imagePullSecrets: [{name: s}]")
            let gate = GatedStore(f.pipeline, for: .agent(node: "n1"))
            for revision in [first.revision, last - 2] {
                await #expect(throws: StoreError.permissionDenied) {
                    try await gate.range(RangeRequest(.key(first.key), revision: revision))
                }
            }
            let present = try await gate.range(RangeRequest(.key(first.key), revision: last))
            #expect(present.keyValues.map(\.modRevision) == [last])
            let watch = gate.watch(
                WatchRequest(.key(first.key), startRevision: 1, wantsPrevious: true))
            defer { watch.cancel() }
            func next() async throws -> [Event] {
                var events: [Event] = []
                while events.isEmpty { events = try await watch.next(bytesMax: 1).events }
                return events
            }
            #expect(try await next() == [Event(kind: .put, keyValue: present.keyValues[0])])
            try await f.delete(.secret, "s")
            let end = try await next()
            #expect(end.map(\.kind) == [.delete] && end[0].previous == nil)
        }
    }

    @Test func aNodeCreatesOnlyItsOwnMirrorPods() async throws {
        try await Fixture.run { f in
            let uid = try await f.create(.node, "n1").uid
            func pod(_ owner: String, _ spec: String = "nodeName: n1") -> String {
                "metadata: {\(mirror), ownerReferences: [{apiVersion: v1, kind: Node, name: n1, "
                    + "controller: true, \(owner)}]}, spec: {\(spec), \(main)}"
            }
            let own = "uid: '\(uid)'"
            for (fields, reason) in [
                ("spec: {nodeName: n1, \(main)}", "only create mirror pods"),
                (pod(own, "nodeName: n2"), "only create mirror pods"),
                (pod(own, "nodeName: n1, volumes: [{name: v, configMap: {name: c}}]"), "no other"),
                (pod("uid: other"), "with UID"),
                (pod(own + ", blockOwnerDeletion: true"), "blockOwnerDeletion"),
            ] {
                await expectRejection(reason) { try await create(f, .pod, "m", fields) }
            }
            try await create(f, .pod, "m", pod(own))
        }
    }

    @Test func aNodeWritesOnlyItsOwnObjects() async throws {
        try await Fixture.run { f in
            try await f.create(.namespace, "kube-node-lease")
            try await f.pod(
                "own", "nodeName: n1, resourceClaims: [{name: r, resourceClaimName: r}]")
            try await f.pod("other", "nodeName: n2")
            try await f.create(
                .persistentVolumeClaim, "c",
                "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}")
            let changes: [(ResourceKind, String, Subresource, String)] = [
                (.pod, "other", .status, "status: {phase: Running}"),
                (.pod, "own", .none, "metadata: {annotations: {a: b}}"),
                (.pod, "own", .status, "metadata: {labels: {a: b}}"),
                (.pod, "own", .status, "status: {resourceClaimStatuses: [{name: r}]}"),
                (.persistentVolumeClaim, "c", .none, "metadata: {labels: {a: b}}"),
                (.persistentVolumeClaim, "c", .status, "status: {phase: Bound}"),
            ]
            for (kind, name, part, text) in changes {
                await expectRejection("a node may") { try await patch(f, kind, name, part, text) }
            }
            try await patch(f, .pod, "own", .status, "status: {phase: Running}")
            try await patch(
                f, .persistentVolumeClaim, "c", .status, "status: {capacity: {storage: 2Gi}}")
            await expectRejection("bound to it") {
                _ = try await f.pipeline.delete(
                    .pod, namespace: "ns", name: "other", DeleteOptions(), node)
            }
            let slice = "driver: a.io, pool: {name: p, generation: 1, resourceSliceCount: 1}"
            let objects: [(ResourceKind, String, String)] = [
                (.lease, "n1", ""), (.lease, "n2", "metadata: {namespace: kube-node-lease}"),
                (.csiNode, "n2", "spec: {drivers: []}"),
                (.resourceSlice, "s", "spec: {nodeName: n2, \(slice)}"),
            ]
            for (kind, name, fields) in objects {
                await expectRejection("its own") { try await create(f, kind, name, fields) }
            }
            try await create(f, .csiNode, "n1", "spec: {drivers: []}")
        }
    }

    @Test func aFinishedContainerStaysFinishedExceptForItsAgent() async throws {
        try await Fixture.run { f in
            try await f.pod("p", "nodeName: n1, restartPolicy: OnFailure")
            func set(_ state: String) async throws {
                let status = "status: {containerStatuses: [{name: c, state: {\(state)}}]}"
                try await patch(f, .pod, "p", .status, status)
            }
            try await patch(f, .pod, "p", .status, "status: {observedGeneration: 1}")
            try await patch(f, .pod, "p", .status, "status: {observedGeneration: null}")
            #expect(try await f.get(.pod, "p").status["observedGeneration"] == 1)
            try await set("terminated: {exitCode: 1}")
            try await set("running: {}")
            try await set("terminated: {exitCode: 0}")
            await expectRejection("non-terminated", code: 422) { try await set("running: {}") }
            var pod = try await f.get(.pod, "p")
            pod.status = ["qosClass": "Guaranteed", "phase": "Running"]
            _ = try await GatedStore(f.pipeline, for: .agent(node: "n1")).commit(
                CommitRequest(mutations: [.put(key: pod.key, value: pod.encodeStored(), lease: 0)]))
            let stored = try await f.get(.pod, "p").status
            #expect(stored["phase"] == "Running" && stored["qosClass"] == "BestEffort")
        }
    }

    @Test func podsReferOnlyToTheSecretsThatTheyMay() async throws {
        try await Fixture.run { f in
            for (spec, reason) in [
                ("serviceAccountName: app", "service accounts"),
                ("imagePullSecrets: [{name: s}]", "secrets"),
                (
                    "volumes: [{name: v, csi: {driver: d, nodePublishSecretRef: {name: s}}}]",
                    "secrets"
                ),
                (
                    "volumes: [{name: v, projected: {sources: [\(token)]}}]",
                    "tokens"
                ),
            ] {
                await expectRejection(reason) {
                    try await f.create(
                        .pod, "m", "metadata: {\(mirror)}, spec: {nodeName: n1, \(main), \(spec)}")
                }
            }
            try await f.create(
                .serviceAccount, "default",
                "metadata: {annotations: {kubernetes.io/enforce-mountable-secrets: 'true'}}, "
                    + "secrets: [{name: own}]")
            try await f.pod("p", "volumes: [{name: v, secret: {secretName: own}}]")
            for spec in [
                "volumes: [{name: v, secret: {secretName: s}}]", "imagePullSecrets: [{name: own}]",
            ] {
                await expectRejection("does not reference") { try await f.pod("q", spec) }
            }
            let debug = try yaml("[{name: d, image: i, envFrom: [{secretRef: {name: s}}]}]")
            await expectRejection("does not reference") {
                try await f.update(.pod, "p", .ephemeralContainers) {
                    $0.set(debug, at: "spec", "ephemeralContainers")
                }
            }
        }
    }
}
