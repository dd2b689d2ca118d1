import Basics
import Documents
import Kinds
import NodeGate
import ObjectCache
import Objects
import Pipeline
import Store
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(2)))
struct GateTests {
    private func withGate(_ body: (GatedStore, Fixture) async throws -> Void) async throws {
        try await Fixture.run { f in
            try await f.create(.namespace, "kube-node-lease")
            for number in 1...2 {
                try await f.create(.node, "n\(number)")
                try await f.create(.secret, "s\(number)")
                try await f.pod(
                    "p\(number)", "nodeName: n\(number), imagePullSecrets: [{name: s\(number)}]")
            }
            try await body(GatedStore(f.pipeline, for: .agent(node: "n1")), f)
        }
    }

    private func count(_ gate: GatedStore, _ key: String) async throws -> Int {
        try await gate.range(RangeRequest(.key(Bytes(key.utf8)))).keyValues.count
    }

    private func put(_ object: Object, lease: Int64 = 0) -> CommitRequest.Mutation {
        .put(key: object.key, value: object.encodeStored(), lease: lease)
    }

    private func patched(_ object: Object, _ patch: String) throws -> CommitRequest.Mutation {
        put(Object(kind: object.kind, json: MergePatch.apply(try yaml(patch), to: object.json)))
    }

    private func failure(
        _ gate: GatedStore, _ mutations: CommitRequest.Mutation...,
        guards: [CommitRequest.Guard] = []
    ) async -> StoreError.Code? {
        do {
            _ = try await gate.commit(CommitRequest(guards: guards, mutations: mutations))
            return nil
        } catch {
            return error.code
        }
    }

    private func event(
        _ f: Fixture, _ name: String, host: String, namespace: String = "ns"
    ) throws -> CommitRequest.Mutation {
        let place = "{namespace: \(namespace)}"
        let fields = "metadata: \(place), involvedObject: \(place), source: {host: \(host)}"
        return put(Object(kind: .event, json: try f.document(.event, name, fields)))
    }

    @Test func anAgentOnlyOverwritesItsOwnKeyOfAPause() async throws {
        try await withGate { gate, f in
            let (id, store) = (PauseKeys.newID(), f.pipeline.cache.store)
            func report(_ node: String, bytes: Int = 1, lease: Int64 = 0) -> CommitRequest.Mutation
            {
                let value = Bytes(repeating: 1, count: bytes)
                return .put(key: PauseKeys.key(of: node, round: id), value: value, lease: lease)
            }
            #expect(await failure(gate, report("n1")) == .permissionDenied)
            let lease = try await store.leaseGrant(id: 0, ttlSeconds: 600).id
            _ = try await store.commit(
                CommitRequest(mutations: ["n1", "n2"].map { report($0, lease: lease) }))
            #expect(await failure(gate, report("n1", bytes: 2)) == nil)
            #expect(await failure(gate, report("n2")) == .permissionDenied)
            #expect(await failure(gate, report("n1"), report("n2")) == .permissionDenied)
            #expect(await failure(gate, report("n1", bytes: 5_000)) == .permissionDenied)
            let found = try await gate.range(RangeRequest(PauseKeys.range(round: id))).keyValues
            #expect(found.map(\.value.count) == [2, 1] && found.allSatisfy { $0.lease == lease })
            await #expect(throws: StoreError.self) {
                try await gate.range(RangeRequest(.prefix(Bytes("/martlet/pauses/".utf8))))
            }
        }
    }

    @Test func anAgentReadsOnlyWhatItNeeds() async throws {
        try await withGate { gate, _ in
            #expect(try await count(gate, "/registry/minions/n1") == 1)
            #expect(try await count(gate, "/registry/secrets/ns/s1") == 1)
            #expect(try await count(gate, "/registry/namespaces/ns") == 1)
            #expect(try await count(gate, "/registry/pods/ns/p2") == 0)
            #expect(try await count(gate, "/registry/services/specs/ns/any") == 0)
            // The first list comes from the cache, the second from the store.
            let cached = try await gate.range(RangeRequest(ResourceKind.pod.prefix()))
            let plain = try await gate.range(RangeRequest(ResourceKind.pod.prefix(namespace: "ns")))
            #expect(cached.count == 1 && !cached.more && cached.keyValues == plain.keyValues)
            for key in [
                "minions/n2", "secrets/ns/s2", "secrets/kube-system/s1", "configmaps/ns/s1",
                "leases/kube-node-lease/n2", "pods/ns/p1/more", "persistentvolumeclaims/ns/c", "a",
                "namespaces/kube-node-lease",
            ] {
                await #expect(throws: StoreError.permissionDenied) {
                    try await count(gate, "/registry/" + key)
                }
            }
            let pods: Bytes = ResourceKind.pod.prefix().start
            let ranges: [KeyRange] = [
                .all, ResourceKind.secret.prefix(), .prefix(Bytes("/registry/".utf8)),
                KeyRange(start: pods, end: .unbounded),
                KeyRange(start: pods, end: .before(Bytes("/registry/z".utf8))),
                .key(Bytes("/registry/secrets/ns/s2".utf8)),
            ]
            for range in ranges {
                await #expect(throws: StoreError.permissionDenied) {
                    try await gate.range(RangeRequest(range))
                }
                await #expect(throws: StoreError.permissionDenied) {
                    try await gate.watch(WatchRequest(range)).next()
                }
            }
        }
    }

    @Test func anAgentReachesOnlyWhatItsOwnVolumesAndDevicesNeed() async throws {
        try await withGate { gate, f in
            let size = "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}"
            for name in ["n1", "n2"] {
                try await f.create(.secret, name)
                try await f.create(
                    .persistentVolumeClaim, name, "spec: {\(size), volumeName: \(name)}")
                let uid: String = try await f.get(.persistentVolumeClaim, name).uid
                let secret = "nodeStageSecretRef: {namespace: ns, name: \(name)}"
                try await f.create(
                    .persistentVolume, name,
                    "spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Mi}, "
                        + "claimRef: {namespace: ns, name: \(name), uid: \(uid)}, "
                        + "csi: {driver: d, volumeHandle: h, \(secret)}}")
                let volume = "{name: v, persistentVolumeClaim: {claimName: \(name)}}"
                try await f.pod("user-" + name, "nodeName: \(name), volumes: [\(volume)]")
                let pool = "pool: {name: p, generation: 1, resourceSliceCount: 1}"
                try await f.create(
                    .resourceSlice, name, "spec: {driver: d, nodeName: \(name), \(pool)}")
            }
            #expect(try await count(gate, "/registry/secrets/ns/n1") == 1)
            await #expect(throws: StoreError.permissionDenied) {
                try await count(gate, "/registry/secrets/ns/n2")
            }
            let slices = try await gate.range(RangeRequest(ResourceKind.resourceSlice.prefix()))
            #expect(slices.count == 1)
            for (name, code) in [("n1", nil), ("n2", StoreError.Code.permissionDenied)] {
                let claim = try await f.get(.persistentVolumeClaim, name)
                let lost = try patched(claim, "status: {phase: Lost}")
                #expect(await failure(gate, lost) == .permissionDenied)
                let grown = try patched(claim, "status: {capacity: {storage: 2Mi}}")
                #expect(await failure(gate, grown) == code)
                let slice = try await f.get(.resourceSlice, name)
                #expect(await failure(gate, .delete(key: slice.key)) == code)
            }
        }
    }

    @Test func anAgentThatIsTooOldIsToldWhichReleaseItNeeds() async throws {
        try await withGate { gate, f in
            func report(_ annotations: String) async throws {
                let put = try patched(
                    try await f.get(.node, "n1"),
                    "{metadata: {annotations: {\(annotations)}},"
                        + " status: {nodeInfo: {kubeletVersion: v1.36.1+martlet}}}")
                _ = try await gate.commit(CommitRequest(mutations: [put]))
            }
            for release in [nil, "0.5.0", "0.6.9", "x"] {
                let error = await #expect(throws: StoreError.self) {
                    try await report(release.map { "martlet.io/release: '\($0)'" } ?? "")
                }
                #expect(error?.message.hasPrefix("n1 runs release \(release ?? "0.4")") == true)
                #expect(error?.message.hasSuffix("upgrade it to 0.7 or later") == true)
            }
            for release in ["0.7.0", MartletVersion.own, "0.10.1", "1.0.0"] {
                try await report("martlet.io/release: '\(release)'")
                #expect(try await f.get(.node, "n1").annotation("martlet.io/release") == release)
            }
        }
    }

    @Test func aNodeIsValidatedAndRestricted() async throws {
        try await withGate { gate, f in
            let node = try await f.get(.node, "n1")
            let other = try await f.get(.node, "n2")
            let denied: [CommitRequest.Mutation] = [
                .put(key: node.key, value: [1, 2], lease: 0), put(other), put(node, lease: 5),
                .put(key: node.key, value: other.encodeStored(), lease: 0), .delete(key: node.key),
                put(try await f.get(.secret, "s1")),
                try patched(node, "spec: {taints: [{key: a, effect: NoSchedule}]}"),
                try patched(node, "metadata: {labels: {node-restriction.kubernetes.io/a: b}}"),
            ]
            for mutation in denied { #expect(await failure(gate, mutation) == .permissionDenied) }
            for patch in ["status: {capacity: 7}", "metadata: {labels: {'a b': c}}"] {
                #expect(await failure(gate, try patched(node, patch)) == .invalid)
            }
            let guards: [CommitRequest.Guard] = [
                .modRevision(key: other.key, equals: 3), .unchanged(.all, since: 1),
                .createRevision(key: node.key, equals: 2),
            ]
            for one in guards {
                #expect(await failure(gate, put(node), guards: [one]) == .permissionDenied)
            }
            let change = "{metadata: {labels: {disk: ssd}}, status: {capacity: {cpu: '2'}}}"
            #expect(await failure(gate, try patched(node, change)) == nil)
            let stored = try await f.get(.node, "n1")
            #expect(stored.label("disk") == "ssd" && stored.status.path("capacity", "cpu") == "2")
            await #expect(throws: StoreError.permissionDenied) { try await gate.compact(to: 2) }
            await #expect(throws: StoreError.permissionDenied) {
                try await gate.transaction(
                    TransactionRequest(compares: [], success: [], failure: []))
            }
        }
    }

    @Test func anAgentWritesItsOwnLeaseAndEvents() async throws {
        try await withGate { gate, f in
            for (name, expected) in [("n1", nil), ("n2", StoreError.Code.permissionDenied)] {
                let json = try f.document(.lease, name, "metadata: {namespace: kube-node-lease}")
                #expect(await failure(gate, put(Object(kind: .lease, json: json))) == expected)
            }
            #expect(try await gate.leaseGrant(id: 0, ttlSeconds: 3600).id != 0)
            let own = try event(f, "own", host: "n1")
            #expect(
                await failure(gate, try event(f, "e", host: "n1", namespace: "gone"), own) == nil)
            #expect(await failure(gate, own) == nil)
            #expect(try await f.all(.event).map(\.name) == ["own"])
            #expect(await failure(gate, try event(f, "own", host: "n2")) == .permissionDenied)
            let second = GatedStore(f.pipeline, for: .agent(node: "n2"))
            #expect(await failure(second, try event(f, "own", host: "n2")) == .permissionDenied)
        }
    }

    @Test func anAgentChangesPodStatusAndCompletesDeletion() async throws {
        try await withGate { gate, f in
            let watch = gate.watch(WatchRequest(ResourceKind.pod.prefix(), startRevision: 1))
            defer { watch.cancel() }
            let (own, other) = (try await f.get(.pod, "p1"), try await f.get(.pod, "p2"))
            try await f.delete(.pod, "p2")
            let denied: [CommitRequest.Mutation] = [
                try patched(own, "spec: {imagePullSecrets: [{name: s2}]}"), .delete(key: own.key),
                try patched(own, "metadata: {name: new}"), .delete(key: other.key),
                try patched(try await f.get(.pod, "p2"), "status: {phase: Running}"),
            ]
            for mutation in denied { #expect(await failure(gate, mutation) == .permissionDenied) }
            #expect(await failure(gate, try patched(own, "status: {phase: Running}")) == nil)
            try await f.delete(.pod, "p1")
            #expect(await failure(gate, .delete(key: own.key)) == nil)
            let late = CommitRequest(
                guards: [.modRevision(key: own.key, equals: own.revision)], mutations: [put(own)])
            #expect(
                try await gate.commit(late) == .guardFailed(index: 0, revision: f.store.revision))
            var events: [Event] = []
            while events.count < 4 { events += try await watch.next().events }
            #expect(events.map(\.kind) == [.put, .put, .put, .delete])
            #expect(events.allSatisfy { $0.keyValue.key == own.key && $0.previous == nil })
        }
    }

    @Test func theNetworkProcessSeesOnlySummariesOfPods() async throws {
        try await withGate { _, f in
            let gate = GatedStore(f.pipeline, for: .network(host: "other"))
            let range = KeyRange.key(try await f.get(.pod, "p1").key)
            let read = try await gate.range(RangeRequest(range)).keyValues
            let watch = gate.watch(WatchRequest(range, startRevision: 1))
            #expect(try await watch.next().events.last?.keyValue == read.first)
            let pod = try Object.decode(try #require(read.first))
            #expect(pod.json.path("spec", "nodeName") == "n1")
            #expect(!String(decoding: pod.encodeStored(), as: UTF8.self).contains("image"))
        }
    }

    @Test func unchangedSummariesAreNotSent() async throws {
        try await withGate { agent, f in
            let start: Int64 = f.store.revision + 1
            for status in ["message: a", "phase: Running"] {
                let change = try patched(try await f.get(.pod, "p1"), "status: {\(status)}")
                #expect(await failure(agent, change) == nil)
            }
            let range = KeyRange.key(try await f.get(.pod, "p1").key)
            for host in ["a", "b"] {
                let gate = GatedStore(f.pipeline, for: .network(host: host))
                let watch = gate.watch(WatchRequest(range, startRevision: start))
                defer { watch.cancel() }
                var events: [Event] = []
                while events.isEmpty { events = try await watch.next().events }
                let read = try await gate.range(RangeRequest(range)).keyValues
                #expect(events.map(\.keyValue) == read && events[0].previous == nil)
            }
        }
    }

    @Test func theNetworkProcessReadsASecretWhileAnIngressNamesIt() async throws {
        try await withGate { _, f in
            let gate = GatedStore(f.pipeline, for: .network(host: "n1"))
            let backend = "defaultBackend: {service: {name: s, port: {number: 80}}}"
            let ingress = try await f.create(
                .ingress, "i", "spec: {tls: [{secretName: s2}], \(backend)}")
            #expect(try await count(gate, "/registry/secrets/ns/s2") == 1)
            for key in ["/registry/secrets/ns/s1", "/registry/configmaps/ns/c"] {
                await #expect(throws: StoreError.permissionDenied) { try await count(gate, key) }
            }
            let status = "status: {loadBalancer: {ingress: [{ip: 10.0.0.1}]}}"
            #expect(await failure(gate, try patched(ingress, status)) == nil)
            let widened = try patched(ingress, "spec: {tls: [{secretName: s1}]}")
            #expect(await failure(gate, widened) == .permissionDenied)
            #expect(await failure(gate, put(try await f.get(.node, "n1"))) == .permissionDenied)
            let key: Bytes = try await f.get(.secret, "s2").key
            let watch = gate.watch(WatchRequest(.key(key), startRevision: 1))
            #expect(try await watch.next().events.count == 1)
            try await f.delete(.ingress, "i")
            await #expect(throws: StoreError.permissionDenied) { try await watch.next() }
        }
    }
}
