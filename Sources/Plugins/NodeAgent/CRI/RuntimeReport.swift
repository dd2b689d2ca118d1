import CRIClient
import NIOCore
import NIOPosix

/// What the runtime at a socket says about itself.
public struct RuntimeReport: Sendable {
    /// Such as `docker` or `cri-o`.
    public let name: String
    public let version: String
    /// Why it cannot run containers, and why it cannot give pods a network.
    public let runtimeProblem: String?
    public let networkProblem: String?
    /// Nil if the runtime does not tell its cgroup driver.
    public let usesSystemd: Bool?

    /// Throws if nothing at the socket speaks CRI v1.
    public init(socketPath: String) async throws {
        let client = CRIClient(socketPath: socketPath, group: MultiThreadedEventLoopGroup.singleton)
        defer { client.close() }
        let response: CRIVersionResponse = try await client.version()
        (name, version) = (response.runtimeName, response.runtimeVersion)
        let status: CRIRuntimeStatus = try await client.status().status
        runtimeProblem = status.problem("RuntimeReady")
        networkProblem = status.problem("NetworkReady")
        usesSystemd = try await client.usesSystemd()
    }
}

extension CRIRuntimeStatus {
    /// Nil unless the condition is false.
    func problem(_ type: String) -> String? {
        conditions.first { $0.type == type && !$0.status }.map { "\(type) is false: \($0.message)" }
    }
}
