import Basics
import Kinds
public import Logging
public import Objects
public import Reconciling
public import Store

/// The cluster's scheduler: one view of nodes and pods, one leader among the processes.
public struct SchedulerService: Sendable {
    public struct Configuration: Sendable {
        public var environment = PluginEnvironment()
        /// The path of a KubeSchedulerConfiguration.
        public var file: String?
        public var metrics: SchedulerMetrics?
        public var leaseSeconds: Int64 = 3
        public var log: Logger = .silent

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
        guard let settings: SchedulerConfiguration = await readSettings() else { return }
        let metrics: SchedulerMetrics? = configuration.metrics
        await PluginHost(
            store: store, configuration: hostConfiguration, seed: .random(in: .min ... .max),
            reconcilers: { [Scheduler(settings).measured(by: metrics)] }
        ).run()
    }

    package var hostConfiguration: PluginHost.Configuration {
        var host = PluginHost.Configuration(plugin: "scheduler", kinds: Scheduler.kinds)
        host.fieldManager = "kube-scheduler"
        host.indexesOwners = false
        host.leaseSeconds = configuration.leaseSeconds
        host.environment = configuration.environment
        host.log = configuration.log
        return host
    }

    /// Waits for a broken file to be fixed: the defaults could put pods where it forbids them.
    private func readSettings() async -> SchedulerConfiguration? {
        guard let path: String = configuration.file else { return SchedulerConfiguration() }
        var reported: String = ""
        while !Task.isCancelled {
            do {
                let settings = try SchedulerConfiguration(file: path)
                for warning in settings.warnings {
                    configuration.log.warning("scheduler: \(path): \(warning)")
                }
                return settings
            } catch {
                if error.description != reported {
                    configuration.log.warning("scheduler: \(error)")
                }
                reported = error.description
            }
            try? await Task.sleep(for: .seconds(1))
        }
        return nil
    }
}

extension Scheduler {
    public func attribution(for kind: ResourceKind) -> Attribution {
        .user("system:kube-scheduler")
    }
}
