import Backup
import Basics
import HTTP
import Host
import Logging
import NIOCore
import NIOPosix
import Supervisor

/// Volumes as the body of a response.
enum VolumeStream {
    /// For the answer to begin. The connection to a host that has lost power still looks open.
    private static let answerSeconds: Int64 = 20
    private static let silenceSeconds: Int64 = 300
    /// A pod may be waiting for its command after the copy.
    private static let stallTime: Duration = .seconds(120)

    /// Sends a tar archive of one entry of a folder.
    static func sendArchive(of volume: String, in folder: String, to writer: HTTPResponseWriter)
        async
    {
        await respond(writer) { write in
            let archive = TarWriter(try LiveTree(folder: folder, name: volume).next)
            while let piece: Bytes = try archive.next() { try write(piece) }
        }
    }

    /// Sends volumes of a node as `VolumeFrames`.
    static func send(_ copier: VolumeCopier, _ request: CopyRequest, to writer: HTTPResponseWriter)
        async
    {
        await respond(writer) { write in
            try write(VolumeFrames.magic)
            let heartbeat = Task {
                while true {
                    try await Task.sleep(for: .seconds(30))
                    try await onThread { try write(VolumeFrames.frame(.alive)) }
                }
            }
            defer { heartbeat.cancel() }
            try copier.copy(request) {
                if writer.isCancelled { throw CancellationError() }
            } emit: {
                try write(try VolumeFrames.frame($0))
            }
            try write(VolumeFrames.frame(.done))
        }
    }

    /// Runs `body` on a thread. Its function blocks, and takes calls from several threads.
    private static func respond(
        _ writer: HTTPResponseWriter,
        _ body: @escaping @Sendable (@escaping @Sendable (Bytes) throws -> Void) throws -> Void
    ) async {
        let isOpen: Locked<Bool> = Locked(true)
        do {
            try await onThread {
                defer { isOpen.withLock { $0 = false } }
                try body { piece in
                    try isOpen.withLock { isOpen in
                        guard isOpen else { throw CancellationError() }
                        if !writer.hasStarted { writer.start(status: 200) }
                        let timer = Task {
                            try await Task.sleep(for: stallTime)
                            writer.abort()
                        }
                        defer { timer.cancel() }
                        try blockOn { try await writer.write(piece) }
                    }
                }
            }
            writer.finish()
        } catch {
            Logger.process.warning("cannot send volumes: \(error)")
            fail(writer, 500, "\(error)")
        }
    }

    static func fail(_ writer: HTTPResponseWriter, _ status: Int, _ message: String) {
        if writer.hasStarted { return writer.abort() }
        writer.respond(status: status, body: Bytes(message.utf8))
    }

    /// Blocks, as does the source, which fails if the stream breaks.
    static func open(_ target: String, on connection: HTTPClientConnection) throws
        -> BackupFile.Source
    {
        func step<Value: Sendable>(
            seconds: Int64, _ body: @escaping @Sendable () async throws -> Value
        ) throws -> Value {
            let isLate: Locked<Bool> = Locked(false)
            let timer = connection.eventLoop.scheduleTask(in: .seconds(seconds)) {
                isLate.withLock { $0 = true }
                connection.close()
            }
            defer { timer.cancel() }
            do { return try blockOn(body) } catch {
                connection.close()
                if isLate.withLock({ $0 }) { throw HostError("no answer in \(seconds) s") }
                throw error as? HostError ?? HostError("the transfer broke off: \(error)")
            }
        }
        let closer = Closer(connection)
        let response: HTTPStreamingResponse = try step(seconds: answerSeconds) {
            let response = try await connection.streaming(HTTPClientRequest(target: target))
            guard response.status != 200 else { return response }
            throw HostError((try await response.next() ?? []).readable)
        }
        return {
            try withExtendedLifetime(closer) {
                try step(seconds: silenceSeconds) { try await response.next() }
            }
        }
    }

    static func connect(to server: GRPCChannel.Endpoint, tls: TLSClientOptions) throws
        -> HTTPClientConnection
    {
        try blockOn {
            try await HTTPClientConnection.connect(
                host: server.host, port: server.port, tls: tls,
                group: MultiThreadedEventLoopGroup.singleton)
        }
    }

    /// Closes the connection when its source is given up.
    private final class Closer {
        private let connection: HTTPClientConnection
        init(_ connection: HTTPClientConnection) { self.connection = connection }
        deinit { connection.close() }
    }
}
