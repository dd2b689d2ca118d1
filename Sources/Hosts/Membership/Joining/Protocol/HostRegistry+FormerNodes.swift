import Basics
import Credentials
import Documents
import HostFiles
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store
import Views

extension HostRegistry {
    private static let serverRoles: [String] = ["control-plane", "master", "etcd"].map {
        "node-role.kubernetes.io/" + $0
    }

    /// Adds the labels and taints that the node had before its cluster moved in. Those of the
    /// host's own flags win, and an agent gets no server's role.
    func inherit(into node: inout CoreV1.Node, of host: HostIdentity, _ options: inout WriteOptions)
        async throws
    {
        let key: Bytes = HostKeys.formerNodeKey(host.name)
        guard let record: KeyValue = try await pipeline.cache.store.record(key) else { return }
        let former = CoreV1.Node(try JSON.parse(record.value))
        // An agent may not give itself such labels as the roles, so its own are checked apart.
        var trial: WriteOptions = options
        trial.isDryRun = true
        _ = try await pipeline.create(.node, node.json, namespace: "", trial)
        options.user = Self.system.user
        options.mutations.append(.delete(key: key))

        func fits(_ key: String) -> Bool { host.role == .server || !Self.serverRoles.contains(key) }
        for (key, value) in former.metadata.labels where fits(key) && host.labels[key] == nil {
            node.metadata.labels[key] = value
        }
        node.spec.taints += former.spec.taints.filter { old in
            fits(old.key) && !host.taints.contains { $0.key == old.key && $0.effect == old.effect }
        }
    }
}
