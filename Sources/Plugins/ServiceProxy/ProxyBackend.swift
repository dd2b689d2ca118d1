/// Puts routes into the kernel. After a failed update the proxy calls `replace`.
public protocol ProxyBackend: Sendable {
    func replace(with routes: RouteSet) async throws(ProxyError)
    func update(from old: RouteSet, to new: RouteSet) async throws(ProxyError)
    /// False once something else, such as a firewall reload, has removed the rules.
    func isIntact() async -> Bool
    func remove() async throws(ProxyError)
}

public struct ProxyError: Error, CustomStringConvertible {
    public let description: String

    init(_ description: String) { self.description = description }
}
