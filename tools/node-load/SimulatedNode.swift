import Basics
import Documents
import HTTP
import NIOCore
import Objects
import RemoteStore
import Store

/// The connections, watches and heartbeats of an agent on a joined host.
final class SimulatedNode: Sendable {
    let documents: NodeDocuments
    let channel: GRPCChannel
    let store: RemoteStore
    let tally: Tally
    let hasPodTraffic: Bool
    let eventLease: Locked<Int64> = Locked(0)
    private let port: Int
    private let tls: TLSClientOptions

    init(
        number: Int, port: Int, tls: TLSClientOptions, loop: any EventLoop, tally: Tally,
        hasPodTraffic: Bool
    ) {
        var limits = HTTPLimits()
        limits.pingSeconds = 5
        channel = GRPCChannel(
            endpoints: [GRPCChannel.Endpoint(host: "127.0.0.1", port: port)], tls: tls, group: loop,
            limits: limits)
        store = RemoteStore(channel: channel)
        documents = NodeDocuments(number: number)
        self.port = port
        self.tls = tls
        self.tally = tally
        self.hasPodTraffic = hasPodTraffic
    }

    func run() async {
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await self.tally.retry("tunnel") { try await self.holdTunnel() } }
            tasks.addTask { await self.runPods() }
            tasks.addTask { await self.follow("/martlet/servers/") { _ in } }
            tasks.addTask {
                await self.follow("/registry/persistentvolumes/", asksProgress: true) { _ in }
            }
            var beat: Int = 0
            while !Task.isCancelled {
                await tally.retry("heartbeat") { try await heartbeat(withStatus: beat % 30 == 0) }
                tally.count(beat == 0 ? "nodes" : "heartbeats")
                beat += 1
                try? await Task.sleep(for: .seconds(10))
            }
        }
    }

    private func holdTunnel() async throws {
        let tunnel: HTTPTunnel = try await HTTPTunnel.serve(
            host: "127.0.0.1", port: port, tls: tls, group: channel.eventLoop, handler: GRPCRouter()
        )
        tally.count("tunnels")
        await tunnel.waitUntilClosed()
        throw LoadError(description: "closed")
    }

    private func heartbeat(withStatus: Bool) async throws {
        let nodeKey = Bytes("/registry/minions/\(documents.name)".utf8)
        let node: KeyValue? = try await get(nodeKey)
        if withStatus {
            try await update(nodeKey, from: node) { documents.node(over: $0) }
        }
        let leaseKey = Bytes("/registry/leases/kube-node-lease/\(documents.name)".utf8)
        try await update(leaseKey, from: try await get(leaseKey)) { documents.lease(over: $0) }
    }

    /// Lists and watches a prefix, and passes on every value that is put.
    func follow(_ prefix: String, asksProgress: Bool = false, _ put: (KeyValue) -> Void) async {
        let range: KeyRange = .prefix(Bytes(prefix.utf8))
        await tally.retry("watch of \(prefix)") {
            let listed: RangeResponse = try await store.range(RangeRequest(range))
            listed.keyValues.forEach(put)
            let watch: any WatchStream = store.watch(
                WatchRequest(range, startRevision: listed.revision + 1))
            var timer: RepeatedTask?
            if asksProgress {
                timer = channel.eventLoop.scheduleRepeatedTask(
                    initialDelay: .seconds(15), delay: .seconds(15)
                ) { _ in watch.requestProgress() }
            }
            defer {
                timer?.cancel()
                watch.cancel()
            }
            while true {
                for event in try await watch.next().events where event.kind == .put {
                    put(event.keyValue)
                }
            }
        }
    }

    func get(_ key: Bytes) async throws -> KeyValue? {
        try await store.range(RangeRequest(.key(key))).keyValues.first
    }

    /// Writes what `change` makes of the stored document, unless that is nil.
    @discardableResult
    func update(_ key: Bytes, from known: KeyValue?, _ change: (JSON?) -> JSON?) async throws
        -> KeyValue?
    {
        var stored: KeyValue? = known
        while let json: JSON = change(try stored.map { try StoredValue($0.value).decode() }) {
            let value: Bytes = StoredValue.encode(json)
            let request = CommitRequest(
                guards: [.modRevision(key: key, equals: stored?.modRevision ?? 0)],
                mutations: [.put(key: key, value: value, lease: 0)])
            if case .committed(let revision, _) = try await store.commit(request) {
                return KeyValue(
                    key: key, value: value, createRevision: 0, modRevision: revision, version: 0)
            }
            stored = try await get(key)
        }
        return nil
    }
}
