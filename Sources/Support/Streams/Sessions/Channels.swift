import Host
public import NIOCore

/// The numbers of a command's channels. A forwarded port uses input, output and status.
public enum ChannelID {
    public static let input: UInt8 = 0
    public static let output: UInt8 = 1
    public static let errors: UInt8 = 2
    /// A Status object for a command, and the text of an error for a port.
    public static let status: UInt8 = 3
    public static let resize: UInt8 = 4
}

public struct ChannelMessage: Sendable, Equatable {
    public let channel: UInt8
    /// Nil closes the channel.
    public let bytes: ByteBuffer?

    public init(_ channel: UInt8, _ bytes: ByteBuffer?) {
        self.channel = channel
        self.bytes = bytes
    }
}

/// Numbered byte channels over one connection.
public protocol Channels: Sendable {
    /// Returns nil or throws at the end of the connection.
    func receive() async throws -> ChannelMessage?
    func send(_ message: ChannelMessage) async throws
}

/// The channels to a process or port in a pod.
public protocol RuntimeChannels: Channels {
    /// Releases the connection. May be called more than once.
    func close()
    /// As `close`, for a stream that was cut. A command is ended before its input is, so that it
    /// cannot take a part of that for the whole.
    func abort()
}

extension RuntimeChannels {
    public func abort() { close() }
}

/// The channels to a user's client.
protocol ClientChannels: Channels {
    func sendHeartbeat() async throws
    /// Tells the client that the session is over.
    func finish() async throws
}

/// Sends until the client is gone. While back-pressure stops reading, only a write detects that.
func repeatHeartbeat(_ send: () async throws -> Void) async throws {
    while true {
        try await Task.sleep(for: .seconds(5))
        try await send()
    }
}

/// Gives the client time to close first. Closing while it sends would reset the connection and
/// discard the output that it has not read.
func linger() async throws { try await Pulse.deadlines.sleep(milliseconds: 300_000) }
