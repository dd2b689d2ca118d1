public import AgentCore
public import Streams

/// The part of a runtime that connects clients to running pods.
public protocol StreamingRuntime: Sendable {
    /// Closing the channels before the command has ended kills it after a short grace.
    func exec(in container: RuntimeContainer, command: [String], streams: CommandStreams)
        async throws -> any RuntimeChannels
    func attach(to container: RuntimeContainer, streams: CommandStreams) async throws
        -> any RuntimeChannels
    /// Connects to a TCP port on the pod's loopback interface.
    func forward(sandbox: String, port: UInt16) async throws -> any RuntimeChannels
}
