public import AgentCore
import Basics
import CRIClient
import Host
import PodRuntime
public import Streams

extension CRIRuntime {
    public func exec(in container: RuntimeContainer, command: [String], streams: CommandStreams)
        async throws -> any RuntimeChannels
    {
        var request = CRIExecRequest()
        request.containerID = container.id
        request.cmd = command
        request.tty = streams.tty
        request.stdin = streams.stdin
        request.stdout = streams.stdout
        request.stderr = streams.stderr
        let url = StreamingURL(try await client.execURL(request), group: host.group)
        let ticket: ExecReaper.Ticket = execs.begin(in: container.id, takesInput: streams.stdin)
        do {
            // Not cancelled with the caller: the command may have started by then.
            let channels: any RuntimeChannels = try await Task { try await url.command(streams) }
                .value
            return TrackedExec(channels: channels, reaper: execs, ticket: ticket, host: host)
        } catch {
            execs.end(ticket)
            throw error
        }
    }

    public func attach(to container: RuntimeContainer, streams: CommandStreams) async throws
        -> any RuntimeChannels
    {
        var request = CRIAttachRequest()
        request.containerID = container.id
        request.tty = streams.tty
        request.stdin = streams.stdin
        request.stdout = streams.stdout
        request.stderr = streams.stderr
        let url: String = try await client.attachURL(request)
        return try await StreamingURL(url, group: host.group).command(streams)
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
    let channels: any RuntimeChannels
    let reaper: ExecReaper
    let ticket: ExecReaper.Ticket
    let host: RuntimeHost
    let hasEnded: Locked<Bool> = Locked(false)
    let isClosed: Locked<Bool> = Locked(false)

    func receive() async throws -> ChannelMessage? {
        let message: ChannelMessage? = try await channels.receive()
        // Only a status shows the end. The command outlives a runtime that is killed.
        if message?.channel == ChannelID.status { hasEnded.withLock { $0 = true } }
        return message
    }

    func send(_ message: ChannelMessage) async throws {
        try await channels.send(message)
        if message == ChannelMessage(ChannelID.input, nil) { reaper.endInput(ticket) }
    }

    func close() { release(endsInput: true) }
    func abort() { release(endsInput: false) }

    private func release(endsInput: Bool) {
        if isClosed.withLock({ exchange(&$0, with: true) }) { return }
        Task {
            if !hasEnded.withLock({ $0 }) {
                await race(
                    { await discardOutput() }, { try await wait(endingInput: endsInput) },
                    { try await reaper.abandon(ticket, host) })
            }
            reaper.end(ticket)
            channels.close()
        }
    }

    /// Returns once the command has ended, which a lost connection does not tell.
    private func discardOutput() async {
        while !hasEnded.withLock({ $0 }) {
            guard (try? await receive()) != nil else { return await waitForReaper() }
        }
    }

    private func wait(endingInput: Bool) async throws {
        if endingInput {
            _ = try? await withTimeout(milliseconds: 5_000) {
                try await send(ChannelMessage(ChannelID.input, nil))
            }
        }
        await waitForReaper()
    }

    /// The reaper ends the race, unless it cannot tell which process is the command.
    private func waitForReaper() async {
        try? await Pulse.deadlines.sleep(milliseconds: 600_000)
    }
}
