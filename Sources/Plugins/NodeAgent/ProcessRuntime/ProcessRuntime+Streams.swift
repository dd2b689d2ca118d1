public import AgentCore
import Basics
import CMartlet
import Host
import PodRuntime
public import Streams

extension ProcessRuntime {
    public func exec(in container: RuntimeContainer, command: [String], streams: CommandStreams)
        async throws -> any RuntimeChannels
    {
        var records = ShimRecords()
        for argument in command { records.add("arg", argument) }
        guard !records.isMalformed else { throw StreamRefusal(400, "an argument holds a NUL byte") }
        let number: Int = state.withLock { state in
            state.nextExec += 1
            return state.nextExec
        }
        let path: String = directory(container.sandbox).path + "/exec-\(number)"
        let bytes: Bytes = records.bytes
        defer { Files.remove(path) }
        try await host.blocking { try Files.write(bytes, to: path) }
        return try await relay(container.sandbox, "stream \(number) " + target(container, streams))
    }

    public func attach(to container: RuntimeContainer, streams: CommandStreams) async throws
        -> any RuntimeChannels
    {
        try await relay(container.sandbox, "attach " + target(container, streams))
    }

    public func forward(sandbox: String, port: UInt16) async throws -> any RuntimeChannels {
        let own: String = state.withLock { $0.sandboxes[sandbox]?.sandbox.ip } ?? ""
        // Without a network namespace, 127.0.0.1 belongs to the host.
        let addresses: String = isIsolated ? "127.0.0.1,::1,\(own)" : own
        return try await relay(sandbox, "connect \(port) \(addresses)")
    }

    static func inputFlags(stdin: Bool, tty: Bool, once: Bool = false) -> String {
        "\(stdin ? "i" : "")\(tty ? "t" : "")\(once ? "o" : "")"
    }

    private func target(_ container: RuntimeContainer, _ streams: CommandStreams) -> String {
        let name: String = PodDirectory.containerDirectory(
            name: container.name, attempt: container.attempt)
        return name + " " + Self.inputFlags(stdin: streams.stdin, tty: streams.tty)
    }

    private func relay(_ sandbox: String, _ request: String) async throws -> any RuntimeChannels {
        let socket: Int32 = unsafe martlet_connect_unix(directory(sandbox).path, "shim.sock")
        guard socket >= 0 else {
            throw StreamRefusal(503, "the pod is not running: \(errnoText(-socket))")
        }
        return try await ShimChannels(.adopt(socket: socket, group: group), request: request)
    }
}
