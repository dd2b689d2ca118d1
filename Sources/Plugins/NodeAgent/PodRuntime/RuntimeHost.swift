public import AgentCore
public import Basics
public import NIOCore
package import NIOPosix

/// What a runtime and its agent share: the node's directory, network and threads.
public struct RuntimeHost: Sendable {
    public typealias Isolation = RuntimeIsolation

    public let isolation: Isolation
    public let podRange: IPNetwork
    /// The node's InternalIP.
    public let address: String
    /// In a dual-stack cluster, the pods' second range and the node's second InternalIP.
    public let ipv6: (podRange: IPNetwork, address: IPAddress)?
    public let group: any EventLoopGroup
    package let directory: String
    /// What hostPath volumes must not show.
    package let hiddenPaths: [String]
    /// For short work on the node's own files. Anything else belongs in `fileWork`.
    package let pool: NIOThreadPool
    package let fileWork: PodFileWork = PodFileWork()

    package init(
        isolation: Isolation, podRange: IPNetwork, address: String, group: any EventLoopGroup,
        directory: String, hiddenPaths: [String], pool: NIOThreadPool,
        ipv6: (podRange: IPNetwork, address: IPAddress)? = nil
    ) {
        self.ipv6 = ipv6
        self.isolation = isolation
        self.podRange = podRange
        self.address = address
        self.group = group
        self.directory = directory
        self.hiddenPaths = hiddenPaths
        self.pool = pool
    }

    package func pod(_ uid: String) -> PodDirectory {
        PodDirectory(path: directory + "/pods/" + uid)
    }

    /// Unmounts or deletes a pod's files, which may be many. After a time-out the work goes on.
    package func removeFiles(
        of uid: String, _ body: @escaping @Sendable (PodDirectory) throws -> Void
    ) async throws {
        let directory: PodDirectory = pod(uid)
        try await fileWork.run("the removal of the pod's files", of: uid) { _ in
            try body(directory)
        }
    }

    /// Runs file operations on the pool. An error without a reason of its own gets `reason`.
    package func blocking<Value: Sendable>(
        _ reason: String = "Error", _ body: @escaping @Sendable () throws -> Value
    ) async throws(RuntimeError) -> Value {
        do {
            return try await pool.runIfActive(body)
        } catch {
            throw error as? RuntimeError ?? RuntimeError(reason, "\(error)")
        }
    }
}
