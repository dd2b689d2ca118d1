import Basics
import Documents
import HTTP
import Objects
import Store

extension SimulatedNode {
    /// Reports each bound pod as Running. Pods never stop.
    func runPods() async {
        await withDiscardingTaskGroup { tasks in
            var known: Set<Bytes> = []
            await follow("/registry/pods/") { pod in
                guard known.insert(pod.key).inserted else { return }
                let slot: Int = known.count
                tasks.addTask {
                    await self.tally.retry("pod start") { try await self.start(pod, slot: slot) }
                }
                if hasPodTraffic {
                    let namespace = String(pod.key.readable.split(separator: "/")[2])
                    tasks.addTask { await self.refreshVolume(in: namespace) }
                }
            }
        }
    }

    private func start(_ bound: KeyValue, slot: Int) async throws {
        var stored: KeyValue? = bound
        if hasPodTraffic {
            stored = try await update(bound.key, from: stored) { documents.pod($0, slot: nil) }
            try await prepare(try StoredValue(bound.value).decode())
        }
        stored = try await update(bound.key, from: stored) { documents.pod($0, slot: slot) }
        if stored != nil { tally.count("pods") }
    }

    private func prepare(_ pod: JSON) async throws {
        let namespace: String = pod.path("metadata", "namespace")?.stringValue ?? ""
        let request = HTTPClientRequest(
            method: "POST", target: "/api/v1/namespaces/\(namespace)/serviceaccounts/default/token",
            headers: ["content-type": "application/json"])
        let response: HTTPClientResponse? = try await channel.currentConnection()?.request(
            request, body: documents.tokenRequest(for: pod).bytes())
        guard response?.status == 201 else {
            throw LoadError(description: "no token: \(response?.body.readable ?? "not connected")")
        }
        _ = try await get(Bytes("/registry/services/specs/default/kubernetes".utf8))
        let services = Bytes("/registry/services/specs/\(namespace)/".utf8)
        _ = try await store.range(RangeRequest(.prefix(services)))
        if eventLease.withLock({ $0 }) == 0 {
            let granted: Int64 = try await store.leaseGrant(id: 0, ttlSeconds: 3600).id
            eventLease.withLock { $0 = granted }
        }
        let puts: [CommitRequest.Mutation] = ["Pulled", "Created", "Started"].map { reason in
            let event: JSON = documents.event(reason, about: pod)
            let name: String = event.path("metadata", "name")?.stringValue ?? ""
            return .put(
                key: Bytes("/registry/events/\(namespace)/\(name)".utf8),
                value: StoredValue.encode(event), lease: eventLease.withLock { $0 })
        }
        _ = try await store.commit(CommitRequest(mutations: puts))
    }

    private func refreshVolume(in namespace: String) async {
        let key = Bytes("/registry/configmaps/\(namespace)/kube-root-ca.crt".utf8)
        while !Task.isCancelled {
            await tally.retry("volume") { _ = try await get(key) }
            try? await Task.sleep(for: .seconds(60))
        }
    }
}
