import Basics
import Credentials
import HTTP
import Host
import HostFiles
import Logging
import NIOCore
import PodRuntime
package import Replica
import ServiceProxy
package import Supervisor

extension FaultyNetwork {
    /// Does to the connections what the supervisor has ordered.
    package func follow(_ connectivity: Connectivity) {
        switch connectivity {
        case .healthy: set(.healthy)
        case .isolated: set(.isolated)
        case .delayed: set(.delayed)
        }
    }
}

/// An agent's way to its servers, which `martlet fault` can cut or delay.
///
/// A healthy agent dials the servers directly. While a fault is set, it dials a relay in its own
/// process for each server instead, and the fault acts on the relays' connections.
actor ServerRoute {
    private typealias Endpoint = GRPCChannel.Endpoint

    private struct Relays {
        let network: FaultyNetwork
        var listeners: [any Channel] = []
        var leavingServer: Task<Void, Never>?
    }

    private let servers: KnownServers
    private let channel: GRPCChannel
    private let wanted: Watched<Connectivity>
    private let link: SupervisorLink?
    /// The relay of each server. It is empty while no fault is set.
    private let detours: Watched<[Endpoint: Endpoint]> = Watched([:])
    private var relays: Relays?
    private var handled: Connectivity = .healthy

    /// Returns when `wanted` is in effect, so call it before the channel is used.
    init(
        to servers: KnownServers, for channel: GRPCChannel, wanted: Watched<Connectivity>,
        link: SupervisorLink?
    ) async {
        (self.servers, self.channel) = (servers, channel)
        (self.wanted, self.link) = (wanted, link)
        await catchUp()
    }

    /// What to dial now for each of the servers.
    nonisolated var endpoints: [GRPCChannel.Endpoint] {
        let detours: [Endpoint: Endpoint] = detours.value
        return servers.endpoints.map { detours[$0] ?? $0 }
    }

    /// Carries out every change of the wanted state until the task is cancelled.
    func follow() async {
        while !Task.isCancelled {
            await wanted.wait { [handled] in $0 != handled }
            await catchUp()
        }
    }

    /// Runs `work` with what to dial for this server, until the task is cancelled. Whenever that
    /// changes, the work is cancelled and begins again.
    nonisolated func run(
        for server: GRPCChannel.Endpoint,
        _ work: @escaping @Sendable (GRPCChannel.Endpoint) async -> Void
    ) async {
        while !Task.isCancelled {
            let way: Endpoint = detours.value[server] ?? server
            await interruptible {
                await work(way)
            } by: { [detours] in
                await detours.wait { ($0[server] ?? server) != way }
            }
        }
    }

    /// Call it before the channel's event loop shuts down.
    func close() { relays?.leavingServer?.cancel() }

    /// A change that fails is not confirmed, so the supervisor shows it as pending.
    private func catchUp() async {
        let next: Connectivity = wanted.value
        guard exchange(&handled, with: next) != next else { return }
        do {
            if next == .healthy {
                closeRelays()
            } else if let relays {
                relays.network.follow(next)
            } else {
                try await openRelays(next)
            }
            link?.send(.connectivity(next))
        } catch {
            closeRelays()
            Logger.process.warning("cannot be \(next.rawValue): \(error)")
        }
    }

    private func openRelays(_ connectivity: Connectivity) async throws {
        let network = FaultyNetwork()
        network.follow(connectivity)
        relays = Relays(network: network)
        var found: [Endpoint: Endpoint] = [:]
        for server in servers.all {
            guard let address = IPAddress(server.host) else {
                throw HostError("\(server.host) is no IP address")
            }
            // The relay has its server's address, because the server's certificate names that.
            let target = AddressPort(address, server.port)
            let listener: any Channel = try await TCPRelay.listen(
                on: AddressPort(address, 0), group: channel.eventLoop,
                prepare: { network.admit($0) }, targets: { [target] })
            relays?.listeners.append(listener)
            guard let port: Int = listener.localAddress?.port else {
                throw HostError("the relay to \(server) has no port")
            }
            found[server.endpoint] = Endpoint(host: server.host, port: port)
        }
        redirect(found)
        // Without a connection, the channel may be dialling a server directly right now.
        guard await !closeConnection() else { return }
        relays?.leavingServer = Task {
            while !Task.isCancelled, await !closeConnection() {
                try? await Task.sleep(for: .milliseconds(50))
            }
        }
    }

    /// Returns whether the channel had a connection.
    private func closeConnection() async -> Bool {
        let connection: HTTPClientConnection? = await channel.currentConnection()
        connection?.close()
        return connection != nil
    }

    private func closeRelays() {
        guard let old: Relays = relays.take() else { return }
        old.leavingServer?.cancel()
        redirect([:])
        for listener in old.listeners { listener.close(promise: nil) }
        old.network.set(.isolated)
    }

    private func redirect(_ new: [Endpoint: Endpoint]) {
        detours.update { $0 = new }
        channel.setEndpoints(endpoints)
    }
}
