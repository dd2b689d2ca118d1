import Controllers
import History
import Identity
@_exported public import MartletPlugin
import ObjectCache
import Pipeline
import Sandbox

/// A cluster in memory for the tests of a plugin, with the real admission, controllers and
/// scheduler, and nodes on which pods just become ready.
///
/// Time is simulated and passes only in `settle` and `advance`. The same calls give the same
/// result. Use a cluster from one task at a time. Custom kinds belong to the process, so tests
/// that define the same one must not run in parallel.
public final class TestCluster {
    /// The cluster kept changing.
    public struct Unsettled: Error, CustomStringConvertible {
        public let description: String
    }

    private let sandbox: Sandbox
    private var plugins: [PluginProcess] = []
    private let admin = WriteOptions(
        user: UserInfo(name: "kubernetes-admin", groups: [UserInfo.mastersGroup]),
        fieldManager: "kubectl")

    /// Returns with the nodes `node-1` to `node-N` ready. The seed decides names and timing.
    public init(nodes: Int = 1, seed: UInt64 = 1) async throws {
        sandbox = try Sandbox(seed: seed)
        var controllers = ControllerService.Configuration()
        controllers.providesLocalStorage = true
        sandbox.addControllers(controllers)
        sandbox.addScheduler()
        await sandbox.run(milliseconds: 100)
        for number in stride(from: 1, through: nodes, by: 1) {
            sandbox.addHost(NodeProfile(name: "node-\(number)", number: number))
        }
        await sandbox.run(milliseconds: 900)
    }

    /// The simulated wall clock.
    public var now: WallTime { sandbox.clock.wall }

    /// Starts reconcilers as `Plugin.run` does.
    public func run(name: String, watching kinds: [ResourceKind], _ reconcilers: any Reconciler...)
    {
        var seen: Set<ResourceKind> = []
        var configuration = PluginHost.Configuration(
            plugin: "plugin-" + name, kinds: kinds.filter { seen.insert($0).inserted })
        configuration.fieldManager = name
        plugins.append(sandbox.addPlugin(configuration) { reconcilers })
    }

    /// Creates the objects of a YAML or JSON text, in `default` unless they name a namespace. One
    /// that exists is changed as by a JSON merge patch. Throws what the API would answer.
    public func apply(_ manifests: String) async throws {
        for manifest in try Manifests.parse(Bytes(manifests.utf8)) {
            let (version, name) = (
                manifest["apiVersion"]?.stringValue, manifest["kind"]?.stringValue
            )
            guard let kind = Kinds.find(apiVersion: version ?? "", kind: name ?? ""), kind.isStored
            else {
                throw APIError.badRequest("there is no kind \(name ?? "") in \(version ?? "")")
            }
            var json: JSON = kind.toStorage(manifest)
            if kind.isNamespaced, json.path("metadata", "namespace") == nil {
                json.set("default", at: "metadata", "namespace")
            }
            try await sandbox.put(json, kind.storageKind, as: admin)
            // The next object may be of this kind.
            if kind == .customResourceDefinition { await sandbox.run(milliseconds: 100) }
        }
    }

    /// Deletes as `kubectl delete` does: dependents follow in the background.
    public func delete(_ object: Object) async throws {
        var deletion = DeleteOptions()
        deletion.propagation = .background
        _ = try await sandbox.pipeline.delete(
            object.kind, namespace: object.namespace, name: object.name, deletion, admin)
    }

    /// The namespace is empty for a kind without namespaces.
    public func object(_ kind: ResourceKind, _ namespace: String, _ name: String) -> Object? {
        sandbox.object(kind, namespace, name)
    }

    /// Sorted by namespace and name.
    public func all(_ kind: ResourceKind) -> [Object] { sandbox.all(kind) }

    /// Runs until no object but Events and Leases has changed for ten seconds. Throws `Unsettled`
    /// if that has not happened in time, as with a reconciler that writes in every round.
    public func settle(withinSeconds limit: UInt64 = 600) async throws {
        var writes: (count: Int, last: String) = (0, "")
        sandbox.store.onCommit = { [timeline = sandbox.timeline] batch, _ in
            guard let event = batch.events.last(where: { $0.kind != .event && $0.kind != .lease })
            else { return }
            writes = (writes.count + 1, event.key.readable)
            if writes.count >= 20_000 { timeline.isHalted = true }
        }
        defer { (sandbox.store.onCommit, sandbox.timeline.isHalted) = (nil, false) }
        if await sandbox.settle(quietSeconds: 10, limitSeconds: limit) { return }
        throw Unsettled(
            description: "still changing after \(writes.count) commits, last \(writes.last)")
    }

    /// Lets time pass, with everything that happens in it.
    public func advance(seconds: UInt64) async {
        await sandbox.run(milliseconds: seconds.saturatingMultiply(1_000))
    }

    /// Kills and starts the plugins of `run`. They lose their memory, and lead again in 5 seconds.
    public func restartPlugins() {
        for plugin in plugins {
            plugin.crash()
            plugin.start()
        }
    }

    /// Turns a node off or on. As in a real cluster, it is not ready 50 seconds after it stops.
    public func setNode(_ name: String, running: Bool) throws {
        guard let host: SandboxHost = sandbox.hosts.first(where: { $0.name == name }) else {
            throw APIError.notFound(.node, name)
        }
        if running { host.startAgent() } else { host.shutDown() }
    }
}
