package import APIServer
import Backup
import Basics
package import HTTP
import Host
import Identity
import Joining
import Objects
import Settings

/// Carries a node's volumes from its agent, through a server, to whoever makes a backup.
package enum VolumeTransfer {
    /// Followed by the node's name.
    private static let prefix: String = "/martlet/backup/volumes/"

    /// An agent of release 0.3 ignores it.
    private static func query(_ mode: VolumeMode) -> String { "copy=\(mode.rawValue)" }

    /// In the agent, on its tunnel to a server.
    package struct Sender: HTTPHandler {
        private let copier: VolumeCopier
        private let next: any HTTPHandler

        package init(_ copier: VolumeCopier, next: any HTTPHandler) {
            self.copier = copier
            self.next = next
        }

        package func handle(
            _ head: HTTPRequestHead, _ stream: any HTTPServerStream
        ) -> any HTTPRequestReceiver {
            guard head.path == prefix + copier.node else { return next.handle(head, stream) }
            return AsyncHTTPHandler(bodyBytesMax: 0) { _, writer in
                guard
                    let mode = [VolumeMode.live, .consistent].first(where: {
                        query($0) == head.query
                    })
                else {
                    return VolumeStream.fail(writer, 400, "its agent is newer than this server")
                }
                await VolumeStream.send(copier, mode, to: writer)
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
                    let response = try await tunnel.streaming(
                        HTTPClientRequest(method: "POST", target: "\(head.path)?\(head.query)"))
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

    /// Asks a server of this data directory. The source blocks, and fails if the stream breaks.
    static func fetch(
        node: String, _ mode: VolumeMode, through directory: DataDirectory
    ) throws -> VolumeEvent.Source {
        guard NameRules.dnsSubdomain(node).isEmpty else {
            throw CommandError("no node has this name")
        }
        let connection: HTTPClientConnection
        if directory.isJoinedHost {
            let admin = try HostAdministration(directory)
            connection = try VolumeStream.connect(to: admin.server.endpoint, tls: admin.tls)
        } else {
            connection = try blockOn {
                try await AdminClient(directory, user: "kubernetes-admin").connection
            }
        }
        let body = try VolumeStream.open("\(prefix)\(node)?\(query(mode))", on: connection)
        return try VolumeFrames.events(in: body, mode: mode)
    }
}
