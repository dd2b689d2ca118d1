import Admission
@_exported public import Basics
@_exported public import Documents
@_exported public import Kinds
import Logging
@_exported public import Objects
import PluginCore
@_exported public import Reconciling
import Store
@_exported public import Views

/// The entry point of a program that a server runs because of `--plugin PATH`.
public enum Plugin {
    public struct StartError: Error, CustomStringConvertible {
        public let description: String
    }

    /// Runs the reconcilers while this process leads `name`, and returns when the server stops.
    ///
    /// `kinds` fill the view. With `.customResourceDefinition` it also holds all custom resources.
    public static func run(
        name: String, watching kinds: [ResourceKind], _ reconcilers: any Reconciler...
    ) async throws {
        guard NameRules.dnsLabel(name).isEmpty, !kinds.isEmpty else {
            throw StartError(
                description: "a plugin needs a DNS label as its name, and a kind to watch")
        }
        guard !CommandLine.arguments.contains(PluginLink.storeOnlyFlag) else {
            throw StartError(
                description: "this plugin needs Kubernetes, and the store runs without")
        }
        let server: ServerLink
        do { server = ServerLink(try PluginLink()) } catch {
            throw StartError(description: error.description)
        }
        var configuration = PluginHost.Configuration(
            plugin: "plugin-" + name, kinds: Array(Set(kinds)))
        configuration.fieldManager = name
        configuration.log = Logger(lines: PluginLink.log)
        configuration.environment = try server.environment(
            namesOnly: kinds.contains(.event) ? [] : [.event],
            serviceRange: PluginLink.argument("--service-cidr"),
            admission: try AdmissionSettings(argument: PluginLink.argument(AdmissionSettings.flag)),
            log: configuration.log)
        configuration.environment.crashDirectory = PluginLink.argument("--crash-dir")
        try await PluginLink.whileServerRuns { [configuration] in
            await PluginHost(
                store: server.store, configuration: configuration, seed: .random(in: .min ... .max),
                reconcilers: { reconcilers }
            ).run()
        }
    }
}
