package import KernelState

/// Puts routes into the kernel. After a failed update the proxy calls `replace`.
package protocol ProxyBackend: Sendable {
    func replace(with routes: RouteSet) async throws(KernelError)
    func update(from old: RouteSet, to new: RouteSet) async throws(KernelError)
    /// Whether the kernel has exactly the rules for `routes`. It starts no program, and does not
    /// ask for the routes, unless something may have changed.
    func holds(_ routes: () -> RouteSet, _ pass: KernelReconciler.Pass) async throws(KernelError)
        -> Bool
    func remove() async throws(KernelError)
}
