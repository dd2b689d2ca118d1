import Basics
import Documents
import GateCalls
import Kinds
import NodeGate
import Objects
import Store
import TestSupport
import Testing

/// What the gate does for many clients at once, against what it does for each alone.
@Suite(.timeLimit(.minutes(2)))
struct GateSharingTests {
    private static let nodes = 6

    private func prepare(_ f: Fixture) async throws {
        try await f.create(.namespace, "kube-node-lease")
        for number in 0..<Self.nodes {
            try await f.create(.node, "n\(number)")
            for pod in 0..<4 { try await f.pod("p\(number)-\(pod)", "nodeName: n\(number)") }
        }
    }

    private func whole(_ object: Object) -> CommitRequest {
        CommitRequest(
            guards: [.modRevision(key: object.key, equals: object.revision)],
            mutations: [.put(key: object.key, value: object.encodeStored(), lease: 0)])
    }

    private func outcome(_ write: () async throws -> CommitResponse) async -> (String, Int64?) {
        do {
            guard case .committed(let first, _) = try await write() else { return ("lost", nil) }
            return ("stored", first)
        } catch {
            let names: [StoreError.Code?: String] = [
                .invalid: "invalid", .permissionDenied: "denied",
            ]
            return (names[(error as? StoreError)?.code] ?? "\(error)", nil)
        }
    }

    /// Without the times of field managers, by which they are also ordered.
    private func comparable(_ object: Object) -> [JSON?] {
        let owners = (object.metadata["managedFields"]?.elements ?? []).map { entry in
            var entry = entry
            entry["time"] = nil
            return entry
        }.sorted { $0["manager"]?.stringValue ?? "" < $1["manager"]?.stringValue ?? "" }
        return [.string(object.name), object.status, object.spec["nodeName"], .array(owners)]
    }

    @Test(arguments: 0..<4) func groupedStatusesEqualWholePodsWrittenAlone(seed: Int) async throws {
        let statuses = try [
            "phase: Running", "message: a", "message: b", "{}", "podIP: 10.0.0.1", "phase: 7",
            "unknown: 1", "qosClass: Guaranteed", "podIPs: [{ip: nonsense}]",
        ].map(yaml)
        var results: [[String]] = []
        var stored: [[[JSON?]]] = []
        for isGrouped in [false, true] {
            try await Fixture.run { f in
                try await prepare(f)
                var random = SeededRandom(seed: UInt64(seed))
                let gate = Gate(f.pipeline)
                var seen: [String] = []
                for _ in 0..<4 {
                    var calls: [Task<(String, Int64?), Never>] = []
                    let before = try await f.all(.pod)
                    for var pod in before {
                        let own = pod.spec["nodeName"]?.stringValue ?? ""
                        let client = GateClient.agent(node: random.chance(1, in: 8) ? "n0" : own)
                        if random.chance(1, in: 8) { pod.revision -= 1 }
                        pod.status = MergePatch.apply(
                            statuses[random.below(statuses.count)], to: pod.status)
                        let update = StatusUpdate(
                            key: pod.key, revision: pod.revision, status: pod.status)
                        let request = whole(pod)
                        calls.append(
                            Task {
                                await outcome {
                                    isGrouped
                                        ? try await answer {
                                            gate.setStatus(update, by: client, $0)
                                        }
                                        : try await client.commit(request, through: f.pipeline)
                                }
                            })
                        if !isGrouped { _ = await calls.last?.value }
                    }
                    for call in calls { seen.append(await call.value.0) }
                    for (call, pod) in zip(calls, try await f.all(.pod)) {
                        if let revision = await call.value.1 { #expect(revision == pod.revision) }
                    }
                }
                results.append(seen)
                stored.append(try await f.all(.pod).map(comparable))
            }
        }
        #expect(results[0] == results[1])
        for (alone, grouped) in zip(stored[0], stored[1]) { #expect(alone == grouped) }
        #expect(Set(results[0]) == ["stored", "lost", "invalid", "denied"])
    }

    @Test func aStatusReachesNothingButAPod() async throws {
        try await Fixture.run { f in
            try await prepare(f)
            let gate = Gate(f.pipeline)
            let (node, pod) = (try await f.get(.node, "n0"), try await f.get(.pod, "p0-0"))
            for (object, client) in [
                (node, GateClient.agent(node: "n0")), (pod, .network(host: "n0")),
            ] {
                let update = StatusUpdate(key: object.key, revision: object.revision, status: [:])
                await #expect(throws: StoreError.permissionDenied) {
                    try await answer { gate.setStatus(update, by: client, $0) }
                }
            }
            let nobody = GatedStore(gate, for: nil)
            await #expect(throws: StoreError.permissionDenied) {
                try await nobody.range(RangeRequest(ResourceKind.service.prefix()))
            }
        }
    }

    @Test func heartbeatsRenewLeasesTogetherAndTellTheNodesRevision() async throws {
        try await Fixture.run { f in
            try await prepare(f)
            let gate = Gate(f.pipeline)
            let nodes = try await f.all(.node)
            var times: [JSON?] = []
            for _ in 0..<2 {
                let calls = nodes.map { node in
                    Task {
                        try await answer {
                            gate.renew(
                                Heartbeat(nodeUID: node.uid), by: .agent(node: node.name), $0)
                        }.nodeRevision
                    }
                }
                for (call, node) in zip(calls, nodes) {
                    #expect(try await call.value == node.revision)
                }
                let leases = try await f.all(.lease)
                #expect(leases.map(\.name) == nodes.map(\.name))
                for (lease, node) in zip(leases, nodes) {
                    let text = try #require(lease.spec["renewTime"]?.stringValue)
                    let plain = NodeLease.renewed(
                        nil, of: node.name, nodeUID: node.uid,
                        now: try #require(WallTime(rfc3339: text)))
                    for key in ["holderIdentity", "leaseDurationSeconds", "renewTime"] {
                        #expect(lease.spec[key] == plain.spec[key])
                    }
                    #expect(lease.ownerReferences.map(\.uid) == [node.uid])
                    #expect(!times.contains(.string(node.name + text)))
                    times.append(.string(node.name + text))
                }
            }
            await #expect(throws: StoreError.permissionDenied) {
                try await answer {
                    gate.renew(Heartbeat(nodeUID: ""), by: .network(host: "n0"), $0)
                }
            }
        }
    }

    /// A host that lists, and then follows when it is told to.
    private struct Follower {
        var values: [Bytes: Bytes] = [:]
        var revision: Int64
        let watch: any WatchStream

        init(_ store: GatedStore, _ kind: ResourceKind) async throws {
            let listed = try await store.range(RangeRequest(kind.prefix()))
            for one in listed.keyValues { values[one.key] = one.value }
            revision = listed.revision
            watch = store.watch(WatchRequest(kind.prefix(), startRevision: revision + 1))
        }

        /// Returns the number of events.
        @discardableResult mutating func catchUp(to target: Int64) async throws -> Int {
            var count = 0
            while revision < target {
                watch.requestProgress()
                let batch = try await watch.next(bytesMax: 2048)
                for event in batch.events {
                    #expect(event.keyValue.modRevision > revision)
                    values[event.keyValue.key] = event.kind == .put ? event.keyValue.value : nil
                }
                count += batch.events.count
                revision = max(revision, batch.revision)
            }
            return count
        }
    }

    /// Large values push events out of the backlog, and many hosts make the watch pause.
    @Test(arguments: 0..<4) func aSharedWatchLeadsToWhatAListShows(seed: Int) async throws {
        try await Fixture.run { f in
            var random = SeededRandom(seed: UInt64(seed))
            let store = GatedStore(Gate(f.pipeline), for: .network(host: "h"))
            var followers: [Follower] = []
            for _ in 0..<(seed < 2 ? 3 : 60) { followers.append(try await Follower(store, .node)) }
            for step in 0..<120 {
                let name = "n\(random.below(5))"
                let padding = String(repeating: "x", count: random.chance(1, in: 2) ? 100_000 : 0)
                let json: JSON = [
                    "apiVersion": "v1", "kind": "Node",
                    "metadata": ["name": .string(name), "annotations": ["a": .string(padding)]],
                    "status": ["phase": .string("\(step)")],
                ]
                let node = Object(kind: .node, json: json)
                let put = CommitRequest.Mutation.put(
                    key: node.key, value: node.encodeStored(), lease: 0)
                _ = try await f.store.commit(
                    CommitRequest(mutations: [
                        random.chance(1, in: 6) ? .delete(key: node.key) : put
                    ]))
                // The first one stays behind until the end.
                let index = 1 + random.below(followers.count - 1)
                if random.chance(1, in: 6) { followers[index] = try await Follower(store, .node) }
                guard random.chance(1, in: 2) else { continue }
                try await followers[index].catchUp(to: f.store.revision)
                #expect(followers[index].values == (try await Follower(store, .node).values))
            }
            let listed = try await Follower(store, .node)
            for var follower in followers {
                try await follower.catchUp(to: listed.revision)
                #expect(follower.values == listed.values)
            }
        }
    }

    @Test func hostsDoNotHearOfEachOthersHeartbeats() async throws {
        try await Fixture.run { f in
            try await prepare(f)
            let gate = Gate(f.pipeline)
            var follower = try await Follower(GatedStore(gate, for: .network(host: "h")), .node)
            var counts: [Int] = []
            for status in [
                "phase: Pending", "phase: Running", "addresses: [{type: Hostname, address: a}]",
            ] {
                var node = try await f.get(.node, "n0")
                node.status = MergePatch.apply(try yaml(status), to: node.status)
                _ = try await GatedStore(gate, for: .agent(node: "n0")).commit(whole(node))
                counts.append(try await follower.catchUp(to: f.store.revision))
            }
            #expect(counts[1...] == [0, 1])
            let key = ResourceKind.node.key(namespace: "", name: "n0")
            let seen = try StoredValue(try #require(follower.values[key])).decode()
            #expect(seen["status"] == ["addresses": [["type": "Hostname", "address": "a"]]])
        }
    }
}
