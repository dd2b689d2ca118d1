import Basics
import Documents
import GateCalls
public import HTTP
import Kinds
import ObjectCache
import Objects
import Store
import Streams

/// The connections that node agents dialled in, by node name: the way back for byte streams.
///
/// Beyond a limit, idle tunnels are parked: closed, and asked for again when they are needed.
public final class AgentTunnels: Sendable {
    public struct Options: Sendable {
        /// Tells this server from the others, and must outlast a restart.
        public var serverName: String = "server"
        /// Idle tunnels are parked while more than this many are open.
        public var idleMax: Int = 128

        public init() {}
    }

    private struct Tunnel {
        let connection: HTTPClientConnection
        /// It is not parked before this time. Nil while its agent is asked.
        var keptUntil: MonotonicTime?
        var uses: Int = 0
    }

    private struct State {
        var tunnels: [String: Tunnel] = [:]
        /// When the nodes were last asked whose tunnels somebody is waiting for.
        var requests: [String: MonotonicTime] = [:]
        var isSweeping: Bool = false
        var lastParked: MonotonicTime?
    }

    /// Longer than the period of autoscalers and of most monitoring.
    private static let idleMilliseconds: UInt64 = 120_000
    private static let sweepMilliseconds: UInt64 = 10_000
    private static let waitMilliseconds: UInt64 = 3_000
    private static let requestMilliseconds: UInt64 = 1_000

    private let options: Options
    let cache: ObjectCache
    private let state: Locked<State> = Locked(State())

    /// For the nodes that run a kubelet instead.
    let kubeletCredentials: KubeletCredentials?

    init(_ options: Options, cache: ObjectCache, kubeletCredentials: KubeletCredentials?) {
        self.options = options
        self.cache = cache
        self.kubeletCredentials = kubeletCredentials
    }

    /// Takes a new tunnel; an identity that is no node's is refused. Give this to
    /// `HTTPServer.start(onTunnel:)`.
    public func accept(_ peer: PeerIdentity, _ connection: HTTPClientConnection) {
        guard let node = Identity(peer).nodeName else { return connection.close() }
        let now: MonotonicTime = .now()
        let previous: Tunnel? = state.withLock { state in
            let kept: UInt64 = state.requests[node] == nil ? 0 : Self.idleMilliseconds
            let tunnel = Tunnel(connection: connection, keptUntil: now.advanced(milliseconds: kept))
            let previous: Tunnel? = state.tunnels.updateValue(tunnel, forKey: node)
            guard state.tunnels.count > options.idleMax else { return previous }
            if kept == 0 { startParking(node, &state) }
            if !state.isSweeping { Task(priority: .utility) { await self.sweep() } }
            state.isSweeping = true
            return previous
        }
        // A newer agent of the same node takes over.
        previous?.connection.close()
        connection.onClose { [weak self, weak connection] in
            self?.state.withLock { [connection] state in
                if state.tunnels[node]?.connection === connection { state.tunnels[node] = nil }
            }
        }
    }

    // MARK: Using

    /// The connection to a node's agent if it is open now. It then stays open for a while.
    func connection(to node: String) -> HTTPClientConnection? {
        state.withLock { state in
            guard var tunnel: Tunnel = state.tunnels[node], tunnel.connection.isOpen else {
                return nil
            }
            tunnel.uses &+= 1
            tunnel.keptUntil = tunnel.keptUntil.map { _ in Self.afterIdleTime }
            state.tunnels[node] = tunnel
            return tunnel.connection
        }
    }

    /// Asks for a tunnel that may be parked, and waits briefly for it or for an agent that is
    /// reconnecting, as all do after this server has started. Nil if none comes.
    public func open(to node: String) async -> HTTPClientConnection? {
        if let tunnel = connection(to: node) { return tunnel }
        defer { state.withLock { $0.requests[node] = nil } }
        let end = MonotonicTime.now().advanced(milliseconds: Self.waitMilliseconds)
        var pause: Int = 5
        while MonotonicTime.now() < end, !Task.isCancelled {
            request(node)
            try? await Task.sleep(for: .milliseconds(pause))
            if let tunnel = connection(to: node) { return tunnel }
            pause = min(pause * 2, 50)
        }
        return nil
    }

    func require(node: String) async throws(APIError) -> HTTPClientConnection {
        if let tunnel = await open(to: node) { return tunnel }
        throw .serviceUnavailable(
            "the agent of node \"\(node)\" is not connected to this API server")
    }

    /// Those of the nodes whose tunnels may be parked, by this process or by its predecessor.
    /// Waiting for any other that is not connected would be in vain.
    func possiblyParked(among nodes: Set<String>) async -> Set<String> {
        let (absent, lastParked): (Set<String>, MonotonicTime?) = state.withLock { state in
            (nodes.filter { state.tunnels[$0] == nil }, state.lastParked)
        }
        guard !absent.isEmpty, let all = try? await cache.list(ObjectSelector(.node)).objects
        else { return [] }
        let end: MonotonicTime? = lastParked?.advanced(milliseconds: TunnelParking.millisecondsMax)
        guard all.count > options.idleMax || end.map({ .now() < $0 }) == true else { return [] }
        return Set(
            all.filter { absent.contains($0.name) && Self.hasAgent($0.transientObject) }.map(\.name)
        )
    }

    private static func hasAgent(_ node: Object?) -> Bool {
        guard let status: JSON = node?.status else { return false }
        let runtime: String = status.path("nodeInfo", "containerRuntimeVersion")?.stringValue ?? ""
        return !runtime.hasPrefix("simulated:")
            && (status["conditions"]?.elements ?? []).contains {
                $0["type"] == "Ready" && $0["status"] != "Unknown"
            }
    }

    /// The agent watches the key, so the value need not stay.
    private func request(_ node: String) {
        let now: MonotonicTime = .now()
        let isDue: Bool = state.withLock { state in
            let last: MonotonicTime? = state.requests[node]
            if let last, now < last.advanced(milliseconds: Self.requestMilliseconds) {
                return false
            }
            state.requests[node] = now
            return true
        }
        guard isDue else { return }
        Task { [store = cache.store, name = Bytes(options.serverName.utf8)] in
            let key: Bytes = TunnelParking.key(of: node)
            let steps: [CommitRequest.Mutation] = [
                .put(key: key, value: name, lease: 0), .delete(key: key),
            ]
            for step in steps { _ = try? await store.commit(CommitRequest(mutations: [step])) }
        }
    }

    // MARK: Parking

    private static var afterIdleTime: MonotonicTime {
        .now().advanced(milliseconds: idleMilliseconds)
    }

    /// Runs while there are too many tunnels.
    private func sweep() async {
        var goesOn: Bool = true
        while goesOn, (try? await Task.sleep(for: .milliseconds(Self.sweepMilliseconds))) != nil {
            let now: MonotonicTime = .now()
            goesOn = state.withLock { state in
                let excess: Int = state.tunnels.count - options.idleMax
                let due = state.tunnels.filter { $0.value.keptUntil.map { $0 <= now } == true }
                for node in due.keys.prefix(max(0, excess)) { startParking(node, &state) }
                state.isSweeping = excess > 0
                return state.isSweeping
            }
        }
    }

    private func startParking(_ node: String, _ state: inout State) {
        guard let tunnel: Tunnel = state.tunnels[node] else { return }
        state.tunnels[node]?.keptUntil = nil
        Task(priority: .utility) { await self.park(node, tunnel) }
    }

    private func park(_ node: String, _ tunnel: Tunnel) async {
        let connection: HTTPClientConnection = tunnel.connection
        var status: Int?
        if await connection.isIdle() {
            status = try? await withTimeout(milliseconds: 30_000) { [options] in
                try await connection.request(
                    HTTPClientRequest(method: "POST", target: TunnelParking.path),
                    body: Bytes(options.serverName.utf8), bodyBytesMax: 4096
                ).status
            }
        }
        let closes: Bool = state.withLock { [status] state in
            guard let now: Tunnel = state.tunnels[node], now.connection === connection else {
                return false
            }
            if status == 200 { state.lastParked = .now() }
            if status == 200, now.uses == tunnel.uses {
                state.tunnels[node] = nil
                return true
            }
            state.tunnels[node]?.keptUntil = Self.afterIdleTime
            return false
        }
        if closes { connection.close() }
    }
}
