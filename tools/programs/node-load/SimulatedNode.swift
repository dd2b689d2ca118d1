import Basics
import Documents
import GateCalls
import HTTP
import Kinds
import NIOCore
import Objects
import RemoteStore
import Store

/// The connections, watches and heartbeats of an agent on a joined host.
final class SimulatedNode: Sendable {
    let documents: NodeDocuments
    let gate: GateConnection
    let caller: GateCaller
    let network: SimulatedNetwork?
    let hasPodTraffic: Bool
    let eventLease: Locked<Int64> = Locked(0)

    var tally: Tally { gate.tally }

    init(number: Int, gate: GateConnection, network: SimulatedNetwork?, hasPodTraffic: Bool) {
        documents = NodeDocuments(number: number)
        caller = GateCaller(gate.store)
        self.gate = gate
        self.network = network
        self.hasPodTraffic = hasPodTraffic
    }

    func run() async {
        await withDiscardingTaskGroup { [gate] tasks in
            tasks.addTask { await self.keepTunnel() }
            tasks.addTask { await self.runPods() }
            tasks.addTask { await self.network?.run() }
            tasks.addTask { await gate.follow(GateConnection.prefix("/martlet/servers/")) }
            tasks.addTask {
                await gate.follow(ResourceKind.persistentVolume.prefix(), sweepSeconds: 300)
            }
            var node: Object?
            for beat in 0... {
                await tally.retry("heartbeat") {
                    node = try await heartbeat(node, withStatus: beat % 30 == 0)
                }
                tally.count(beat == 0 ? "nodes" : "heartbeats")
                try? await Task.sleep(for: .milliseconds(NodeLease.renewMilliseconds))
                if Task.isCancelled { return }
            }
        }
    }

    private func keepTunnel() async {
        let keeper = TunnelKeeper(
            node: documents.name, store: gate.store, tls: gate.tls, group: gate.channel.eventLoop)
        await keeper.serve(gate.endpoint, handler: GRPCRouter()) { [gate] in
            await gate.tally.retry("restored volumes") {
                let connection: HTTPClientConnection = try await .connect(
                    host: gate.endpoint.host, port: gate.endpoint.port, tls: gate.tls,
                    group: gate.channel.eventLoop)
                defer { connection.close() }
                _ = try await connection.request(
                    HTTPClientRequest(target: "/martlet/backup/restored-volumes/"))
            }
            gate.tally.count("tunnels")
        }
    }

    /// Returns the Node as it was last read, of which only the metadata is kept.
    private func heartbeat(_ known: Object?, withStatus: Bool) async throws -> Object? {
        if let known, try await caller.heartbeat(of: known) == known.revision, !withStatus {
            return known
        }
        let key: Bytes = ResourceKind.node.key(namespace: "", name: documents.name)
        var node: Object? = try await read(key)
        if withStatus {
            try await update(from: node) {
                Object(kind: .node, json: documents.node(over: $0?.json))
            }
        }
        if known == nil {
            try await update(from: try await read(NodeLease.key(of: documents.name))) {
                NodeLease.renewed($0, of: documents.name, nodeUID: node?.uid ?? "", now: .now())
            }
        }
        let uid: String = node?.uid ?? ""
        node?.json = ["metadata": ["uid": .string(uid)]]
        return node
    }

    func read(_ key: Bytes) async throws -> Object? {
        try await gate.get(key).map { try Object.decode($0) }
    }

    /// Writes the whole object that `change` makes of the stored one.
    private func update(from known: Object?, _ change: (Object?) -> Object) async throws {
        var stored: Object? = known
        while true {
            let object: Object = change(stored)
            let request = CommitRequest(
                guards: [.modRevision(key: object.key, equals: stored?.revision ?? 0)],
                mutations: [.put(key: object.key, value: object.encodeStored(), lease: 0)])
            if case .committed = try await gate.store.commit(request) { return }
            stored = try await read(object.key)
        }
    }
}
