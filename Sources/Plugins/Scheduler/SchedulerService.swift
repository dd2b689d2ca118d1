public import Informers
import Kinds
import Objects
public import Store

/// The cluster's scheduler: one view of nodes and pods, one leader among the processes.
public struct SchedulerService: Sendable {
    public struct Configuration: Sendable {
        public var environment = PluginEnvironment()
        public var leaseSeconds: Int64 = 3
        public var log: @Sendable (String) -> Void = { _ in }

        public init() {}
    }

    private let store: any Store
    private let configuration: Configuration

    public init(store: any Store, _ configuration: Configuration = Configuration()) {
        self.store = store
        self.configuration = configuration
    }

    /// Runs until the task is cancelled.
    public func run() async {
        var host = PluginHost.Configuration(
            plugin: "scheduler", kinds: [.namespace, .node, .pod])
        host.leaseSeconds = configuration.leaseSeconds
        host.environment = configuration.environment
        host.log = configuration.log
        await PluginHost(
            store: store, configuration: host, seed: .random(in: .min ... .max),
            reconcilers: { [Scheduler()] }
        ).run()
    }
}
