import Backup
import Basics
import HTTP
import Host
import Logging
import NIOCore
import NIOPosix
import Supervisor

/// A `VolumeArchive` as the body of a response.
enum VolumeStream {
    private static let silenceSeconds: Int64 = 300

    static func send(_ folder: String, volume: String? = nil, to writer: HTTPResponseWriter) async {
        do {
            try await onThread {
                let source: BackupFile.Source = try VolumeArchive.pack(folder, volume: volume)
                while let piece = try source() {
                    if !writer.hasStarted { writer.start(status: 200) }
                    try blockOn { try await writer.write(piece) }
                }
                writer.finish()
            }
        } catch {
            Logger.process.warning("cannot send the volumes in \(folder): \(error)")
            fail(writer, 500, "\(error)")
        }
    }

    static func fail(_ writer: HTTPResponseWriter, _ status: Int, _ message: String) {
        if writer.hasStarted { return writer.abort() }
        writer.respond(status: status, body: Bytes(message.utf8))
    }

    /// Blocks, as does the source, which fails if the stream breaks.
    static func open(
        _ target: String, at server: GRPCChannel.Endpoint, tls: TLSClientOptions,
        describing subject: String
    ) throws -> BackupFile.Source {
        let connection: HTTPClientConnection = try blockOn {
            try await HTTPClientConnection.connect(
                host: server.host, port: server.port, tls: tls,
                group: MultiThreadedEventLoopGroup.singleton)
        }
        func step<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) throws
            -> Value
        {
            let timer = connection.eventLoop.scheduleTask(in: .seconds(silenceSeconds)) {
                connection.close()
            }
            defer { timer.cancel() }
            do { return try blockOn(body) } catch {
                connection.close()
                throw CommandError("cannot read \(subject): \(error)")
            }
        }
        let closer = Closer(connection)
        let response: HTTPStreamingResponse = try step {
            let response = try await connection.streaming(HTTPClientRequest(target: target))
            guard response.status != 200 else { return response }
            if response.status == 404 { throw CommandError("its agent is older than 0.3") }
            throw CommandError((try await response.next() ?? []).readable)
        }
        return { try withExtendedLifetime(closer) { try step { try await response.next() } } }
    }

    /// Closes the connection when its source is given up.
    private final class Closer {
        private let connection: HTTPClientConnection
        init(_ connection: HTTPClientConnection) { self.connection = connection }
        deinit { connection.close() }
    }
}
