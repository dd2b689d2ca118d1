package import APIServer
import Backup
import Basics
package import HTTP
import Host
import Identity
import Joining
package import Settings

/// Carries a node's volumes from its agent, through a server, to whoever makes a backup.
package enum VolumeTransfer {
    /// Followed by the node's name.
    private static let prefix: String = "/martlet/backup/volumes/"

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
                try? Files.makeDirectories(folder)
                await VolumeStream.send(folder, to: writer)
            }.handle(head, stream)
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
                guard let tunnel = await tunnels.open(to: String(head.path.dropFirst(prefix.count)))
                else { return VolumeStream.fail(writer, 503, "its agent is not connected") }
                do {
                    let response = try await tunnel.streaming(HTTPClientRequest(target: head.path))
                    writer.onCancel { response.cancel() }
                    writer.start(status: response.status)
                    while let piece = try await response.next() { try await writer.write(piece) }
                    writer.finish()
                } catch {
                    VolumeStream.fail(writer, 502, "\(error)")
                }
            }.handle(head, stream)
        }
    }

    /// Asks the server of this data directory. The source blocks, and fails if the stream breaks.
    static func fetch(node: String, through directory: DataDirectory) throws -> BackupFile.Source {
        let admin = try HostAdministration(directory)
        return try VolumeStream.open(
            prefix + node, at: admin.server.endpoint, tls: admin.tls,
            describing: "the volumes of \(node)")
    }
}
