import Basics
import Documents
import EtcdMessages
import HTTP
import Health
import Host
import ReplicaCore

/// Questions to each member on its own.
extension StoreConnection {
    /// Asks the endpoints, and then the client URL of each member that they could not report on.
    func overview() async -> StoreOverview {
        var overview = StoreOverview(await statuses(of: endpoints, seconds: 10))
        // A token that is meant for TLS never travels in plaintext.
        let scheme: String = tls == nil ? "http://" : "https://"
        let others: [(UInt64, GRPCChannel.Endpoint)] = overview.unreported.compactMap { member in
            member.clientURLs.first { $0.hasPrefix(scheme) }.flatMap { PeerAddress(url: $0) }
                .map { (member.id, GRPCChannel.Endpoint(host: $0.host, port: $0.port)) }
        }
        for (id, status) in zip(others.map(\.0), await statuses(of: others.map(\.1), seconds: 3)) {
            overview.discovered[id] = status
        }
        return overview
    }

    /// Those that answer, beginning with the one that has applied the most.
    func newestFirst(_ endpoints: [GRPCChannel.Endpoint]) async -> [GRPCChannel.Endpoint] {
        var found: [(endpoint: GRPCChannel.Endpoint, index: UInt64)] = []
        for endpoint in endpoints {
            guard let status = await status(of: endpoint) else { continue }
            found.append((endpoint, status.raftAppliedIndex))
        }
        return found.sorted { $0.index > $1.index }.map(\.endpoint)
    }

    /// Nil if the endpoint gives none.
    func status(of endpoint: GRPCChannel.Endpoint) async -> StatusResponse? {
        let channel: GRPCChannel = channel(to: endpoint)
        defer { channel.close() }
        return try? StatusResponse(
            protobuf: await channel.call("/etcdserverpb.Maintenance/Status", seconds: 10).get())
    }

    /// Makes a long call to one endpoint after the other, and prints a line for each.
    ///
    /// - Parameter failed: ends the error that counts the endpoints whose calls have failed.
    func callEach(_ path: String, failed: String, text: (Bytes) -> String) async throws {
        var failures: Int = 0
        for (index, endpoint) in endpoints.enumerated() {
            switch await channel(to: endpoint).callExplained(path, seconds: 3_600) {
            case .success(let answer): print("\(name(at: index)): \(text(answer))")
            case .failure(let status):
                failures += 1
                print("\(name(at: index)): \(status.message)")
            }
        }
        if failures > 0 { throw HostError("\(failures) of \(endpoints.count) \(failed)") }
    }

    private func statuses(
        of endpoints: [GRPCChannel.Endpoint], seconds: Int64
    ) async -> [EndpointStatus] {
        let tasks: [Task<EndpointStatus, Never>] = endpoints.map { endpoint in
            let channel: GRPCChannel = channel(to: endpoint)
            return Task {
                await EndpointStatus(address: endpoint.address, asking: channel, seconds: seconds)
            }
        }
        var statuses: [EndpointStatus] = []
        for task in tasks { statuses.append(await task.value) }
        return statuses
    }
}

extension GRPCChannel.Endpoint {
    var address: String { "\(host):\(port)" }
}
