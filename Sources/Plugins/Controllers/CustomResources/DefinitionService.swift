import Kinds
import Logging
import ObjectCache
import Objects
import Reconciling
package import Store

/// What kube-apiserver does without a controller manager: establishes and finalizes
/// CustomResourceDefinitions. It runs where `ControllerService`, which includes that, does not.
package struct DefinitionService: Sendable {
    /// Names its leadership key.
    package static let plugin: String = "definitions"

    private let store: any Store
    private let configuration: ControllerService.Configuration

    package init(store: any Store, _ configuration: ControllerService.Configuration) {
        self.store = store
        self.configuration = configuration
    }

    /// Runs until the task is cancelled.
    package func run() async {
        var host = PluginHost.Configuration(plugin: Self.plugin, kinds: [.customResourceDefinition])
        host.fieldManager = "kube-apiserver"
        host.abridgement = Abridgement(covers: { $0.custom != nil })
        host.leaseSeconds = configuration.leaseSeconds
        host.environment = configuration.environment
        host.log = configuration.log
        await PluginHost(
            store: store, configuration: host, seed: .random(in: .min ... .max),
            reconcilers: { [DefinitionController()] }
        ).run()
    }
}
