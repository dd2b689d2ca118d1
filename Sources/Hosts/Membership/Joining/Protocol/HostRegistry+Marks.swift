import Basics
import Credentials
import Documents
import HostFiles
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import Views

extension HostRegistry {
    /// Carries a change of the host's labels and taints over to its Node. Returns what was refused,
    /// which must not keep the host from its certificates.
    func updateMarks(of host: HostIdentity) async throws -> [String] {
        let store: any Store = pipeline.cache.store
        let key: Bytes = ResourceKind.node.key(namespace: "", name: host.name)
        guard let record: KeyValue = try await store.record(key) else { return [] }
        let uid: String = try Object.decode(record, as: .node).uid
        let stored: NodeMarks? = try await store.record(NodeMarks.key(host.name)).map {
            try JoinCoding.decode($0.value)
        }
        // A Node without a record was created with the host's present labels and taints.
        var marks: NodeMarks =
            stored.flatMap { $0.uid == uid ? $0 : nil }
            ?? NodeMarks(uid: uid, labels: host.labels, taints: host.taints)
        var asHost: WriteOptions = Self.system
        if host.role == .agent {
            (asHost.user, asHost.skipsDynamicAdmission) = (.node(host.name), false)
        }
        var refusals: [String] = try await change(&marks, of: host.name, asHost) { marks, node in
            marks.setLabels(host.labels, on: &node)
            return []
        }.map { "--node-label: " + $0 }
        refusals += try await change(&marks, of: host.name, Self.system) { marks, node in
            marks.setTaints(host.taints, on: &node).map {
                "\($0) keeps the value that it was given"
            }
        }.map { "--node-taint: " + $0 }
        if marks != stored {
            let value: Bytes = try JoinCoding.encode(marks)
            try await store.apply([.put(key: NodeMarks.key(host.name), value: value, lease: 0)])
        }
        return refusals
    }

    /// Leaves the marks as they were if the write is refused, so the next start tries again.
    private func change(
        _ marks: inout NodeMarks, of name: String, _ options: WriteOptions,
        _ edit: @Sendable (inout NodeMarks, inout CoreV1.Node) -> [String]
    ) async throws -> [String] {
        var (trial, blank): (NodeMarks, CoreV1.Node) = (marks, CoreV1.Node())
        _ = edit(&trial, &blank)
        guard trial != marks else { return [] }
        let outcome: Locked<(marks: NodeMarks, refusals: [String])> = Locked((marks, []))
        do {
            _ = try await pipeline.update(.node, namespace: "", name: name, options) {
                [marks] (object: Object) throws(APIError) -> JSON in
                var (next, node): (NodeMarks, CoreV1.Node) = (marks, CoreV1.Node(object))
                let refusals: [String] = edit(&next, &node)
                outcome.withLock { [next] in $0 = (next, refusals) }
                return node.json
            }
        } catch {
            // A webhook that fails gives 500. Only a busy server is worth another request.
            guard error.code <= 500, error.code != 429 else { throw error }
            return [error.message]
        }
        marks = outcome.withLock { $0.marks }
        return outcome.withLock { $0.refusals }
    }
}
