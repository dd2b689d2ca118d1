import Basics
import Credentials
import Keyspace
import Kinds
import Objects
import Store
import Tokens

/// The tokens with which hosts and kubelets join. A restored store cannot know which of them were
/// deleted after it was saved, so it keeps none.
enum JoinTokens {
    /// The ranges that hold any. A store without Martlet's Kubernetes objects has none, because
    /// all of its keys belong to its user.
    static func ranges(in keyspace: Keyspace) throws -> [KeyRange] {
        let namespaces: [KeyValue] = try keyspace.range(
            RangeRequest(ResourceKind.namespace.prefix())
        ).get().keyValues
        guard namespaces.contains(where: { (try? StoredValue($0.value)) != nil }) else { return [] }
        let bootstrap: Bytes = ResourceKind.secret.key(
            namespace: BootstrapToken.namespace, name: BootstrapToken.namePrefix)
        let all: [KeyRange] = [.prefix(HostKeys.tokensPrefix), .prefix(bootstrap)]
        return try all.filter { try keyspace.range(RangeRequest($0, limit: 1)).get().count > 0 }
    }
}
