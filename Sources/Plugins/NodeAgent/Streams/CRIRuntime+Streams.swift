import Basics
import CRI
public import Streams

extension CRIRuntime {
    public func exec(in container: RuntimeContainer, command: [String], streams: CommandStreams)
        async throws -> any RuntimeChannels
    {
        var request: CRIExecRequest = CRIExecRequest()
        request.containerID = container.id
        request.cmd = command
        request.tty = streams.tty
        request.stdin = streams.stdin
        request.stdout = streams.stdout
        request.stderr = streams.stderr
        let url: StreamingURL = StreamingURL(try await client.execURL(request), group: host.group)
        let ticket: ExecReaper.Ticket = execs.begin(in: container.id)
        do {
            // Not cancelled with the caller: the command may have started by then.
            let (channels, connection) = try await Task { try await url.command(streams) }.value
            return TrackedExec(channels: channels) { [execs, host] in
                await race(
                    { await connection.drain() }, { try await execs.abandon(ticket, host) },
                    {
                        try? await channels.send(ChannelMessage(ChannelID.input, nil))
                        try await Task.sleep(for: .seconds(600))
                    })
                execs.end(ticket)
                connection.close()
            }
        } catch {
            execs.end(ticket)
            throw error
        }
    }

    public func attach(to container: RuntimeContainer, streams: CommandStreams) async throws
        -> any RuntimeChannels
    {
        var request: CRIAttachRequest = CRIAttachRequest()
        request.containerID = container.id
        request.tty = streams.tty
        request.stdin = streams.stdin
        request.stdout = streams.stdout
        request.stderr = streams.stderr
        let url: String = try await client.attachURL(request)
        return try await StreamingURL(url, group: host.group).command(streams).channels
    }

    public func forward(sandbox: String, port: UInt16) async throws -> any RuntimeChannels {
        guard let id = state.value.sandboxes[sandbox]?.runtimeID else {
            throw StreamRefusal(503, "the pod is not running")
        }
        let url: String = try await client.portForwardURL(sandbox: id)
        return try await StreamingURL(url, group: host.group).port(port)
    }
}

/// An exec whose connection outlives its client until the command has ended.
private struct TrackedExec: RuntimeChannels {
    private let channels: any RuntimeChannels
    private let cleanUp: Locked<(@Sendable () async -> Void)?>

    init(channels: any RuntimeChannels, cleanUp: @escaping @Sendable () async -> Void) {
        self.channels = channels
        self.cleanUp = Locked(cleanUp)
    }

    func receive() async throws -> ChannelMessage? { try await channels.receive() }
    func send(_ message: ChannelMessage) async throws { try await channels.send(message) }

    func close() {
        guard let work = cleanUp.withLock({ $0.take() }) else { return }
        Task { await work() }
    }
}
