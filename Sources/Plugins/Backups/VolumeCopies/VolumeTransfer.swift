import Backup
import Basics
import Catalogue
import Credentials
package import HTTP
import Host
package import HostFiles
import Identity
import NodeGate
import Objects
package import PortRoutes
package import Store
import Streams

/// Carries a node's volumes from its agent, through a server, to whoever makes a backup.
package enum VolumeTransfer {
    /// Followed by the node's name.
    private static let prefix: String = "/martlet/backup/volumes/"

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
                guard let request = CopyRequest(query: String(head.query)) else {
                    return VolumeStream.fail(writer, 400, "its agent does not know this request")
                }
                await VolumeStream.send(copier, request, to: writer)
            }.handle(head, stream)
        }
    }

    /// Serves the streams of `VolumeCall`, and passes all else on.
    struct Calls: HTTPHandler {
        let next: any HTTPHandler
        let serve: @Sendable (StreamRequest) async throws -> Void

        fileprivate static let prefix: String = "/streams/\(VolumeCall.route)/"

        func handle(_ head: HTTPRequestHead, _ stream: any HTTPServerStream)
            -> any HTTPRequestReceiver
        {
            guard head.path.hasPrefix(Self.prefix) else {
                return next.handle(head, stream)
            }
            return StreamRouter(fallback: next, serve: serve).handle(head, stream)
        }
    }

    private static func isFromAdministrator(_ head: HTTPRequestHead) -> Bool {
        head.peer?.organizations.contains(UserInfo.mastersGroup) == true
    }

    /// On a server's API port. Volumes hold anything, so only `system:masters` may ask.
    package struct Relay: Sendable {
        /// Opens the tunnel to a node's agent, or returns nil if the agent is not connected.
        package typealias Tunnels = @Sendable (_ node: String) async -> HTTPClientConnection?

        private let tunnels: Tunnels
        private let store: any Store

        package init(store: any Store, tunnels: @escaping Tunnels) {
            (self.tunnels, self.store) = (tunnels, store)
        }

        /// Nil unless an administrator opens a stream of `VolumeCall`.
        package func streams(for head: HTTPRequestHead) -> (any HTTPHandler)? {
            guard head.path.hasPrefix(Calls.prefix), isFromAdministrator(head) else { return nil }
            let otherMethods = AsyncHTTPHandler(bodyBytesMax: 0) { $1.respond(status: 405) }
            return StreamRouter(fallback: otherMethods) { request in
                let route: [String] = request.route
                guard route.count > 1, let tunnel = await tunnels(route[1]) else {
                    throw StreamRefusal(503, "its agent is not connected")
                }
                let agent: ByteStream = try await tunnel.openStream(route.joined(separator: "/"))
                    .stream
                await request.accept().splice(to: agent)
            }
        }

        /// Nil unless an administrator asks for a node's volumes.
        package func route(for head: HTTPRequestHead) -> PortRoute? {
            guard head.path.hasPrefix(prefix), isFromAdministrator(head) else { return nil }
            return PortRoute { _, _, writer in
                let node = String(head.path.dropFirst(prefix.count))
                guard let tunnel = await tunnels(node)
                else { return VolumeStream.fail(writer, 503, "its agent is not connected") }
                do {
                    let seat = try await seat(node, for: CopyRequest(query: String(head.query)))
                    defer { seat?.cancel() }
                    let response = try await tunnel.streaming(
                        HTTPClientRequest(method: "POST", target: "\(head.path)?\(head.query)"))
                    writer.onCancel { response.cancel() }
                    writer.start(status: response.status)
                    while let piece = try await response.next() { try await writer.write(piece) }
                    writer.finish()
                } catch {
                    VolumeStream.fail(writer, 502, "\(error)")
                }
            }
        }

        /// For a round of several nodes: creates the node's key, and keeps it until the returned
        /// task is cancelled. It goes by itself if this server is lost.
        private func seat(_ node: String, for request: CopyRequest?) async throws -> Task<
            Void, Never
        >? {
            guard case .namespace(let round, _)? = request, round.nodes.count > 1 else {
                return nil
            }
            let lease: Int64 = try await store.leaseGrant(id: 0, ttlSeconds: 60).id
            let key: Bytes = PauseKeys.key(of: node, round: round.id)
            _ = try await store.commit(
                CommitRequest(mutations: [.put(key: key, value: [], lease: lease)]))
            return Task {
                while (try? await Task.sleep(for: .seconds(10))) != nil {
                    _ = try? await store.leaseKeepAlive(id: lease)
                }
                _ = try? await store.leaseRevoke(id: lease)
            }
        }
    }

    /// Asks a server of this data directory. The source blocks, and fails if the stream breaks.
    package static func fetch(
        node: String, _ request: CopyRequest, through directory: DataDirectory
    ) throws -> VolumeEvent.Source {
        guard NameRules.dnsSubdomain(node).isEmpty else {
            throw HostError("no node has this name")
        }
        let body: BackupFile.Source = try VolumeStream.open(
            "\(prefix)\(node)?\(request.query)", on: try connect(through: directory))
        return try VolumeFrames.events(in: body)
    }

    /// As an administrator, to a server of this data directory. Blocks.
    package static func connect(through directory: DataDirectory) throws -> HTTPClientConnection {
        // Reloaded: a copy may begin long after its server, whose peers have changed since.
        let hostFiles: StoredHost = directory.load()
        guard hostFiles.isJoined else {
            return try blockOn {
                try await AdminClient(hostFiles, user: "kubernetes-admin").connection
            }
        }
        let admin = try HostAdministration(hostFiles)
        return try VolumeStream.connect(to: admin.server.endpoint, tls: admin.tls)
    }
}
