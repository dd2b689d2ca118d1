package import Views

/// What a node tells a cloud controller manager.
package enum CloudProvider {
    /// Lists the node's own addresses, which the manager then keeps in the Node's status.
    package static let addressAnnotation: String = "alpha.kubernetes.io/provided-node-ip"

    /// Keeps pods off a new Node until the manager has initialized it.
    package static var taint: CoreV1.Taint {
        var taint = CoreV1.Taint()
        taint.key = "node.cloudprovider.kubernetes.io/uninitialized"
        taint.value = "true"
        taint.effect = "NoSchedule"
        return taint
    }
}
