import APIServer
import Dashboard
import HTTP
import Joining
import NIOCore
import RBAC
import RemoteStore
import Settings
import SignIn
import Store

extension ControlPlane {
    func acceptDashboardSessions(_ options: inout APIServer.Options) {
        guard kubernetes.isEnabled(.dashboard) else { return }
        let sessions = Sessions(store: store)
        options.authenticators.append { await sessions.authenticate($0) }
    }

    /// The API server's handler with the dashboard in front.
    func withDashboard(_ server: APIServer, _ signIn: SignInService?, _ group: any EventLoopGroup)
        -> any HTTPHandler
    {
        guard kubernetes.isEnabled(.dashboard) else { return server.handler }
        let report = StoreReport(store: store, snapshotFolder: snapshotFolder) { [directory] in
            try? await Self.status(of: $0, directory, group)
        }
        let dashboard = DashboardService(
            sessions: Sessions(store: store), report: report, authorizer: server.access.authorizer,
            signIn: signIn, authenticate: { try await server.authenticate($0) })
        return dashboard.handler(before: server.handler)
    }

    private static func status(
        of member: Member, _ directory: DataDirectory, _ group: any EventLoopGroup
    ) async throws -> StoreStatus? {
        guard !member.clientURLs.isEmpty else { return nil }
        let layout: ClusterLayout = try directory.readLayout()
        let pki: String = directory.pkiPath
        let own = ExternalStore(
            endpoints: directory.isJoinedHost && layout.externalStore == nil
                ? [member.joinedClientURL] : member.clientURLs, authorityPath: pki + "/ca.crt",
            certificatePath: pki + "/client.crt", keyPath: pki + "/client.key")
        let tls: TLSClientOptions? = try (layout.externalStore ?? own).tls()
        let channel = GRPCChannel(endpoints: try own.addresses(), tls: tls, group: group)
        defer { channel.close() }
        return try await RemoteStore(channel: channel, timeoutMilliseconds: 1500).status()
    }
}
