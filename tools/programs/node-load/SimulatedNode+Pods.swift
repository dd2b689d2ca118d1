import Basics
import Documents
import GateCalls
import HTTP
import Kinds
import Objects
import RemoteStore
import Store

extension SimulatedNode {
    /// Reports each bound pod as Running. Pods never stop.
    func runPods() async {
        await withDiscardingTaskGroup { tasks in
            var known: Set<Bytes> = []
            await gate.follow(
                ResourceKind.pod.prefix(),
                { pod in
                    guard known.insert(pod.key).inserted else { return }
                    let slot: Int = known.count
                    tasks.addTask {
                        await self.tally.retry("pod start") {
                            try await self.start(pod, slot: slot)
                        }
                    }
                    if hasPodTraffic {
                        let namespace = String(pod.key.readable.split(separator: "/")[2])
                        tasks.addTask { await self.refreshVolume(in: namespace) }
                    }
                })
        }
    }

    private func start(_ bound: KeyValue, slot: Int) async throws {
        var pod: Object? = try Object.decode(bound)
        if hasPodTraffic, let pending: Object = try await report(pod, slot: nil) {
            try await network?.confirmPolicies()
            try await prepare(pending.json)
            pod = pending
        }
        if try await report(pod, slot: slot) != nil { tally.count("pods") }
    }

    /// Writes the pod's status, and returns the pod. Nil if it is gone.
    private func report(_ known: Object?, slot: Int?) async throws -> Object? {
        var stored: Object? = known
        while var pod: Object = stored {
            pod.status = documents.status(of: pod.json, slot: slot)
            switch try await caller.setStatus(of: pod) {
            case .committed(let revision, _):
                pod.revision = revision
                return pod
            case .guardFailed: stored = try await read(pod.key)
            }
        }
        return nil
    }

    private func prepare(_ pod: JSON) async throws {
        let namespace: String = pod.path("metadata", "namespace")?.stringValue ?? ""
        let request = HTTPClientRequest(
            method: "POST", target: "/api/v1/namespaces/\(namespace)/serviceaccounts/default/token",
            headers: ["content-type": "application/json"])
        let response: HTTPClientResponse? = try await gate.channel.currentConnection()?.request(
            request, body: documents.tokenRequest(for: pod).bytes())
        guard response?.status == 201 else {
            throw LoadError(description: "no token: \(response?.body.readable ?? "not connected")")
        }
        _ = try await gate.get(Bytes("/registry/services/specs/default/kubernetes".utf8))
        let services = Bytes("/registry/services/specs/\(namespace)/".utf8)
        _ = try await gate.store.range(RangeRequest(.prefix(services)))
        if eventLease.withLock({ $0 }) == 0 {
            let granted: Int64 = try await gate.store.leaseGrant(id: 0, ttlSeconds: 3600).id
            eventLease.withLock { $0 = granted }
        }
        let puts: [CommitRequest.Mutation] = ["Pulled", "Created", "Started"].map { reason in
            let event: JSON = documents.event(reason, about: pod)
            let name: String = event.path("metadata", "name")?.stringValue ?? ""
            return .put(
                key: Bytes("/registry/events/\(namespace)/\(name)".utf8),
                value: StoredValue.encode(event), lease: eventLease.withLock { $0 })
        }
        _ = try await gate.store.commit(CommitRequest(mutations: puts))
    }

    private func refreshVolume(in namespace: String) async {
        let key = Bytes("/registry/configmaps/\(namespace)/kube-root-ca.crt".utf8)
        while !Task.isCancelled {
            await tally.retry("volume") { _ = try await gate.get(key) }
            try? await Task.sleep(for: .seconds(60))
        }
    }
}
