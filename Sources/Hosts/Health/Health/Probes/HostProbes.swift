import Basics
import Diagnosis
import Host
package import HostFiles
package import Views

/// Measures what the pods of this host can reach, and its clock, for its Node's conditions.
package final class HostProbes: Sendable {
    /// Takes a condition by its type. Nil means that this host does not measure it.
    package typealias Report = @Sendable (String, CoreV1.NodeCondition?) -> Void

    private static let smallBytes: Int = 64

    private let network: NetworkSettings
    private let joined: HostSettings?
    private let mtu: Int
    /// The conditions that need the namespace.
    private let paths: [MeasuredCondition]
    /// Nil if no condition needs it.
    private let namespace: Result<ProbeNamespace, any Error>?

    /// Blocks. Without `probesPods`, it only compares clocks.
    package init(
        _ network: NetworkSettings, _ joined: HostSettings?, _ options: KubernetesOptions,
        probesPods: Bool
    ) {
        self.network = network
        self.joined = joined
        let mtu = Int(min(joined?.podMTU ?? 1_500, 65_535))
        self.mtu = mtu
        let wanted: [MeasuredCondition?] = [
            options.isEnabled(.dns) ? .dns : nil, options.isEnabled(.proxy) ? .api : nil,
            joined == nil ? nil : .podNetwork,
        ]
        paths = probesPods ? wanted.compactMap { $0 } : []
        func connect() throws -> ProbeNamespace {
            try ProbeNamespace(
                clusterRange: network.clusterRange, gateway: network.hostAddress, mtu: mtu)
        }
        namespace = paths.isEmpty ? nil : Result(catching: connect)
    }

    /// For the Node of a joined host: they ask other hosts to probe this one.
    package var annotations: [String: String] {
        [ProbePeer.annotation: (try? namespace?.get()) == nil ? "0" : "\(mtu)"]
    }

    /// Reports the conditions that a start begins with, so that they need no write of their own.
    package func begin(_ report: Report) {
        for kind in MeasuredCondition.allCases {
            var condition: CoreV1.NodeCondition? = kind.condition(problem: nil)
            if kind == .clock ? joined == nil : !paths.contains(kind) {
                condition = nil
            } else if kind != .clock, case .failure(let error) = namespace {
                condition = kind.unknown("\(error)")
            }
            report(kind.rawValue, condition)
        }
    }

    /// Reports after every round, until the task is cancelled.
    package func run(_ client: HealthClient, _ report: @escaping Report) async {
        async let clocks: Void = watchClock(client) { report($0.type, $0) }
        if case .success(let namespace) = namespace {
            await watchPaths(from: namespace, client) { report($0.type, $0) }
            try? await onThread { namespace.disconnect() }
        }
        await clocks
    }

    private func watchPaths(
        from namespace: ProbeNamespace, _ client: HealthClient,
        _ report: (CoreV1.NodeCondition) -> Void
    ) async {
        var local: [MeasuredCondition: PathWatch] = [:]
        var remote = PeerPaths()
        var peers: [ProbePeer] = []
        for round in Int64(0)... {
            let isFailing = remote.isFailing || local.values.contains(where: \.isFailing)
            guard (try? await Task.sleep(for: .seconds(isFailing ? 1 : 10))) != nil else { return }
            // Without a server the heartbeats stand still, so paths can only heal.
            if joined != nil { do { peers = try await client.peers() } catch {} }
            let sample = peers.filter { network.clusterRange.contains($0.address) }
            let probes =
                paths.compactMap { localProbe($0)?.probe }
                + sample.flatMap { [echo($0, bytes: 0), echo($0, bytes: $0.mtu)] }
            let answered: Set<Probe>
            do {
                answered = try await onThread {
                    if isFailing { try namespace.connect() }
                    return try Probe.answered(probes, from: namespace)
                }
            } catch {
                for kind in paths { report(kind.unknown("\(error)")) }
                continue
            }
            for kind in paths {
                guard let (probe, problem) = localProbe(kind) else { continue }
                local[kind, default: PathWatch()]
                    .record(isAnswered: answered.contains(probe), heartbeat: round, now: .now())
                report(kind.condition(problem: local[kind]?.isBlocked == true ? problem : nil))
            }
            guard let joined else { continue }
            var results: [String: PeerPaths.Result] = [:]
            for peer in sample {
                results[peer.name] = PeerPaths.Result(
                    heartbeat: peer.heartbeat, passesSmall: answered.contains(echo(peer, bytes: 0)),
                    passesFullSize: answered.contains(echo(peer, bytes: peer.mtu)))
            }
            remote.record(results, now: .now())
            let problem = remote.problem(mode: joined.podNetwork, port: joined.tunnelPort)
            report(MeasuredCondition.podNetwork.condition(problem: problem))
        }
    }

    private func echo(_ peer: ProbePeer, bytes: Int) -> Probe {
        .echo(peer.address, bytes: max(Self.smallBytes, min(bytes, mtu)))
    }

    private func localProbe(_ kind: MeasuredCondition) -> (probe: Probe, problem: String)? {
        func problem(_ target: String, _ port: String) -> String {
            "its pods cannot reach \(target); its firewall probably blocks \(port) from"
                + " \(network.clusterRange), or its network process is failing"
        }
        let (dns, api) = (network.hostAddress, network.serviceRange.host(1))
        let relay = joined == nil ? "the API's TCP port" : "TCP port \(HostSettings.relayPort)"
        return switch kind {
        case .dns: (.lookup(dns, name: network.apiName), problem("DNS at \(dns)", "UDP port 53"))
        case .api: (.connection(api), problem("the API at \(api)", relay))
        case .podNetwork, .clock: nil
        }
    }

    private func watchClock(_ client: HealthClient, _ report: (CoreV1.NodeCondition) -> Void) async
    {
        guard let own = joined?.identity else { return }
        var watch = ClockWatch()
        while (try? await Task.sleep(for: .seconds(watch.isSuspect ? 3 : 20))) != nil {
            // Most hosts need no more than the connection that they have.
            if own.role == .agent, let reading = await client.clock(), !watch.differs(reading) {
                watch.record([reading])
            } else if let readings = await client.clocks(except: own.name) {
                watch.record(readings)
            } else {
                watch = ClockWatch()
                if Task.isCancelled { return }
                report(MeasuredCondition.clock.unknown("no other server tells its time"))
                continue
            }
            report(MeasuredCondition.clock.condition(problem: watch.problem))
        }
    }
}
