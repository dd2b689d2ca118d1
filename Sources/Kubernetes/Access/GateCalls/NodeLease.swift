public import Basics
import Documents
import Kinds
public import Objects

/// The Lease by which a node shows that it is alive.
public enum NodeLease {
    /// How often an agent renews it.
    public static let renewMilliseconds: UInt64 = 10_000
    private static let durationSeconds: Int64 = 40
    private static let namespace: String = "kube-node-lease"

    public static func key(of node: String) -> Bytes {
        ResourceKind.lease.key(namespace: namespace, name: node)
    }

    /// The stored Lease after a renewal at `now`, or a new one. An empty `nodeUID` sets no owner.
    public static func renewed(
        _ stored: Object?, of node: String, nodeUID: String, now: WallTime
    ) -> Object {
        var lease: Object = stored ?? fresh(node, now)
        if !nodeUID.isEmpty {
            let metadata: JSON = ["name": .string(node), "uid": .string(nodeUID)]
            var owner = OwnerReference(
                controller: Object(kind: .node, json: ["metadata": metadata]))
            (owner.isController, owner.blocksOwnerDeletion) = (false, false)
            lease.ownerReferences = [owner]
        }
        lease.json.set(.string(node), at: "spec", "holderIdentity")
        lease.json.set(.integer(durationSeconds), at: "spec", "leaseDurationSeconds")
        lease.json.set(.string(now.rfc3339Micro), at: "spec", "renewTime")
        return lease
    }

    private static func fresh(_ node: String, _ now: WallTime) -> Object {
        var random = SystemRandomNumberGenerator()
        let metadata: JSON = [
            "name": .string(node), "namespace": .string(namespace),
            "uid": .string(Names.uid(using: &random)), "creationTimestamp": .string(now.rfc3339),
        ]
        return Object(
            kind: .lease,
            json: [
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata,
                "spec": [:],
            ])
    }
}
