import Basics
import GateCalls
package import HTTP
package import Host
package import HostFiles
import KernelRoutes
import Logging
package import NIOCore
import RemoteStore
import Supervisor

/// The API servers that a host's processes can use. On a joined host the list follows the cluster
/// and is kept in `servers.json`, so that a restart does not depend on any one server.
package final class KnownServers: Sendable {
    private let path: String
    private let host: HostSettings?
    private let servers: Locked<[ServerAddress]> = Locked([])
    private let named: Locked<[ServerAddress]> = Locked([])

    package init(_ hostFiles: StoredHost) throws(HostError) {
        path = hostFiles.directory.path + "/servers.json"
        host = try hostFiles.joined
        if host != nil {
            // A damaged file is replaced as soon as any server answers.
            set((try? JoinCoding.decode(Files.load(path)) as [ServerAddress]) ?? [])
        } else if hostFiles.hasLayout {
            let local: [ServerAddress] = try hostFiles.layout.activeReplicas.map {
                ServerAddress(name: $0.name, host: $0.host, port: UInt16(clamping: $0.apiPort))
            }
            servers.withLock { $0 = local }
            named.withLock { $0 = local }
        }
    }

    /// In the order in which to try them. The last may be a load balancer, which has no name.
    package var all: [ServerAddress] { servers.withLock { $0 } }
    /// The cluster's servers at their node addresses, which an outside agent may not reach.
    package var listed: [ServerAddress] { named.withLock { $0 } }
    package var endpoints: [GRPCChannel.Endpoint] { all.map(\.endpoint) }

    package func channel(
        _ tls: TLSClientOptions, _ group: any EventLoopGroup, isAgent: Bool = false
    ) throws -> GRPCChannel {
        guard !all.isEmpty else { throw HostError("no server is known; pass --server") }
        let limits: HTTPLimits = host == nil ? HTTPLimits() : GateCaller.limits(isAgent: isAgent)
        return GRPCChannel(endpoints: endpoints, tls: tls, group: group, limits: limits)
    }

    /// Keeps the list and the channel current until the task is cancelled.
    package func follow(
        _ channel: GRPCChannel, onChange: ([ServerAddress]) async -> Void = { _ in }
    ) async {
        guard host != nil else { return }
        var last: [ServerAddress] = []
        await ServerList(RemoteStore(channel: channel)).follow { listed in
            guard !listed.isEmpty, listed != last else { return }
            last = listed
            set(listed)
            channel.setEndpoints(endpoints)
            await onChange(listed)
        }
    }

    /// Follows and saves the list, and runs `work` for each server for as long as it is listed.
    package func runForEach(
        following channel: GRPCChannel,
        _ work: @escaping @Sendable (GRPCChannel.Endpoint) async -> Void
    ) async {
        var tasks: [GRPCChannel.Endpoint: Task<Void, Never>] = [:]
        func adjust() {
            let wanted: [GRPCChannel.Endpoint] = all.filter { !$0.name.isEmpty }.map(\.endpoint)
            for endpoint in tasks.keys where !wanted.contains(endpoint) {
                tasks.removeValue(forKey: endpoint)?.cancel()
            }
            for endpoint in wanted where tasks[endpoint] == nil {
                tasks[endpoint] = Task { await work(endpoint) }
            }
        }
        adjust()
        await follow(channel) { listed in
            adjust()
            do { try await onThread { try self.save(listed) } } catch {
                Logger.process.warning("\(error)")
            }
        }
        let running: [Task<Void, Never>] = Array(tasks.values)
        await withTaskCancellationHandler {
            for task in running { await task.value }
        } onCancel: {
            for task in running { task.cancel() }
        }
    }

    /// Throws if the first server that answers has none of the trusted CAs. Nothing verifies that
    /// answer, so it serves only to explain why the host cannot connect.
    package func requireKnownAuthority(_ trustedPEM: String) async throws(HostError) {
        let client: JoinClient = JoinClient(unverified: all).once
        guard let identity: HostIdentity = host?.identity,
            let offered: String = try? await client.ask(.authority, true),
            Set(CertificateFiles.certificates(in: offered))
                .isDisjoint(with: CertificateFiles.certificates(in: trustedPEM))
        else { return }
        throw HostError(
            "the cluster has other CAs than this host, as after a restore from before a CA"
                + " rotation; \(identity.rejoinAdvice)")
    }

    package func save(_ listed: [ServerAddress]) throws {
        try Files.save(path, try JoinCoding.encode(listed) + [0x0a], mode: 0o600)
    }

    /// The random order spreads agents over the servers.
    private func set(_ listed: [ServerAddress]) {
        var ordered: [ServerAddress] = listed.shuffled()
        if let own = host?.ownServer { ordered = [own] + ordered.filter { $0.name != own.name } }
        named.withLock { [ordered] in $0 = ordered }
        if let host, host.identity.role == .agent {
            ordered = host.reachable(ordered) { KernelRoute.subnet(of: $0) != nil }
        }
        if let given = host?.server { ordered.append(given) }
        var seen: Set<GRPCChannel.Endpoint> = []
        let distinct: [ServerAddress] = ordered.filter { seen.insert($0.endpoint).inserted }
        servers.withLock { $0 = distinct }
    }
}
