public import Basics
public import NIOCore
import NIOPosix

/// What a runtime and its agent share: the node's directory, network and threads.
public struct RuntimeHost: Sendable {
    public typealias Isolation = RuntimeIsolation

    public let isolation: Isolation
    public let podRange: IPNetwork
    /// The node's InternalIP.
    public let address: String
    public let group: any EventLoopGroup
    let directory: String
    /// What hostPath volumes must not show.
    let hiddenPaths: [String]
    let pool: NIOThreadPool

    func pod(_ uid: String) -> PodDirectory { PodDirectory(path: directory + "/pods/" + uid) }

    /// Runs file operations on the pool. An error without a reason of its own gets `reason`.
    func blocking<Value: Sendable>(
        _ reason: String = "Error", _ body: @escaping @Sendable () throws -> Value
    ) async throws(RuntimeError) -> Value {
        do {
            return try await pool.runIfActive(body)
        } catch {
            throw error as? RuntimeError ?? RuntimeError(reason, "\(error)")
        }
    }
}
