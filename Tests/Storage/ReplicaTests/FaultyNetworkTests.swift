import NIOCore
import NIOEmbedded
import Replica
import Testing

struct FaultyNetworkTests {
    private let network: FaultyNetwork = FaultyNetwork()
    private let delay: TimeAmount = .milliseconds(FaultyNetwork.delayMilliseconds)

    private func connect() throws -> EmbeddedChannel {
        let channel = EmbeddedChannel()
        network.admit(channel)
        channel.connect(to: try SocketAddress(unixDomainSocketPath: "peer"), promise: nil)
        return channel
    }

    private func set(_ condition: FaultyNetwork.Condition, on channel: EmbeddedChannel) {
        network.set(condition)
        channel.embeddedEventLoop.run()
    }

    /// Sends the text, and receives it too.
    private func exchange(_ text: String, on channel: EmbeddedChannel) throws {
        channel.writeAndFlush(ByteBuffer(string: text), promise: nil)
        try channel.writeInbound(ByteBuffer(string: text))
    }

    /// What has been sent since the last call, and what has been received.
    private func passed(on channel: EmbeddedChannel) throws -> [String] {
        var (sent, received): (String, String) = ("", "")
        while let bytes: ByteBuffer = try channel.readOutbound() { sent += String(buffer: bytes) }
        while let bytes: ByteBuffer = try channel.readInbound() {
            received += String(buffer: bytes)
        }
        return [sent, received]
    }

    @Test func eachMessageWaitsForOneDelayInEitherDirection() throws {
        let channel: EmbeddedChannel = try connect()
        set(.delayed, on: channel)
        set(.delayed, on: channel)
        try exchange("a", on: channel)
        channel.embeddedEventLoop.advanceTime(by: delay - .milliseconds(1))
        try exchange("b", on: channel)
        #expect(try passed(on: channel) == ["", ""])
        channel.embeddedEventLoop.advanceTime(by: .milliseconds(1))
        #expect(try passed(on: channel) == ["a", "a"])
        channel.embeddedEventLoop.advanceTime(by: delay - .milliseconds(1))
        #expect(try passed(on: channel) == ["b", "b"])
        #expect(try channel.finish().isClean)
    }

    @Test func aHealLosesNothingAndKeepsTheOrder() throws {
        let channel: EmbeddedChannel = try connect()
        set(.delayed, on: channel)
        try exchange("a", on: channel)
        set(.healthy, on: channel)
        try exchange("b", on: channel)
        #expect(try passed(on: channel) == ["ab", "ab"])
        channel.embeddedEventLoop.advanceTime(by: delay)
        #expect(try channel.finish().isClean)
    }

    @Test func aCloseDoesNotOvertakeWhatIsDelayed() throws {
        network.set(.delayed)
        let channel: EmbeddedChannel = try connect()
        try exchange("a", on: channel)
        #expect(try passed(on: channel) == ["", ""])
        channel.close(promise: nil)
        #expect(try passed(on: channel) == ["a", "a"])
        #expect(try channel.finish(acceptAlreadyClosed: true).isClean)
    }

    @Test func anIsolationClosesOldAndNewConnectionsUntilTheHeal() throws {
        let old: EmbeddedChannel = try connect()
        #expect(old.isActive)
        set(.isolated, on: old)
        let during: EmbeddedChannel = try connect()
        during.embeddedEventLoop.run()
        #expect(!old.isActive && !during.isActive)
        network.set(.healthy)
        let after: EmbeddedChannel = try connect()
        #expect(after.isActive)
        #expect(try after.finish().isClean)
    }
}
