package import APIServer
import Backup
import Basics
package import HTTP
import Host
import Identity
import Logging
import NIOCore
import NIOPosix
import Supervisor

/// Carries a node's volumes from its agent, through a server, to whoever makes a backup.
package enum VolumeTransfer {
    /// Followed by the node's name.
    private static let prefix: String = "/martlet/backup/volumes/"
    private static let silenceSeconds: Int64 = 300

    /// In the agent, on its tunnel to a server.
    package struct Sender: HTTPHandler {
        private let folder: String
        private let path: String
        private let next: any HTTPHandler

        package init(_ directory: DataDirectory, node: String, next: any HTTPHandler) {
            folder = directory.storagePath(node)
            path = prefix + node
            self.next = next
        }

        package func handle(
            _ head: HTTPRequestHead, _ stream: any HTTPServerStream
        ) -> any HTTPRequestReceiver {
            guard head.path == path else { return next.handle(head, stream) }
            return AsyncHTTPHandler(bodyBytesMax: 0) { _, writer in
                do {
                    try await onThread { try send(to: writer) }
                } catch {
                    Logger.process.warning("cannot send the volumes for a backup: \(error)")
                    fail(writer, 500, "\(error)")
                }
            }.handle(head, stream)
        }

        private func send(to writer: HTTPResponseWriter) throws {
            try Files.makeDirectories(folder)
            let source: BackupFile.Source = try VolumeArchive.pack(folder)
            while let piece = try source() {
                if !writer.hasStarted { writer.start(status: 200) }
                try blockOn { try await writer.write(piece) }
            }
            writer.finish()
        }
    }

    /// In a server, before the API. Volumes hold anything, so only `system:masters` may ask.
    package struct Relay: HTTPHandler {
        private let tunnels: AgentTunnels
        private let next: any HTTPHandler

        package init(tunnels: AgentTunnels, next: any HTTPHandler) {
            self.tunnels = tunnels
            self.next = next
        }

        package func handle(
            _ head: HTTPRequestHead, _ stream: any HTTPServerStream
        ) -> any HTTPRequestReceiver {
            guard head.path.hasPrefix(prefix),
                head.peer?.organizations.contains(UserInfo.mastersGroup) == true
            else { return next.handle(head, stream) }
            return AsyncHTTPHandler(bodyBytesMax: 0) { _, writer in
                guard let tunnel = tunnels.connection(to: String(head.path.dropFirst(prefix.count)))
                else { return fail(writer, 503, "its agent is not connected") }
                do {
                    let response = try await tunnel.streaming(HTTPClientRequest(target: head.path))
                    writer.onCancel { response.cancel() }
                    writer.start(status: response.status)
                    while let piece = try await response.next() { try await writer.write(piece) }
                    writer.finish()
                } catch {
                    fail(writer, 502, "\(error)")
                }
            }.handle(head, stream)
        }
    }

    /// Asks the server of this data directory. The source blocks, and fails if the stream breaks.
    static func fetch(node: String, through directory: DataDirectory) throws -> BackupFile.Source {
        let admin = try HostAdministration(directory)
        let connection: HTTPClientConnection = try blockOn {
            try await HTTPClientConnection.connect(
                host: admin.server.host, port: Int(admin.server.port), tls: admin.tls,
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
                throw CommandError("cannot read the volumes of \(node): \(error)")
            }
        }
        let closer = Closer(connection)
        let response: HTTPStreamingResponse = try step {
            let response = try await connection.streaming(HTTPClientRequest(target: prefix + node))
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

    private static func fail(_ writer: HTTPResponseWriter, _ status: Int, _ message: String) {
        if writer.hasStarted { return writer.abort() }
        writer.respond(status: status, body: Bytes(message.utf8))
    }
}
