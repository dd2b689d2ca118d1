import ArgumentParser
import Configuration
import Host
import HostFiles
import HostPlan
import Launcher
import PluginParameters
import Server
import Supervisor

extension HiddenVerb {
    /// Runs the process with the settings that its parent has handed over.
    func run() async throws {
        let handedOver: HostSpecification?
        do { handedOver = try HostSpecification.takeHandedOver() } catch { throw reported(error) }
        guard let host = handedOver, let link = SupervisorLink(isRequired: true) else {
            throw reported(HostError("only martlet itself starts this command", kind: .usage))
        }
        host.kubernetes.log.apply()
        CommandWriter.point(at: host.directory)
        switch self {
        case .supervisor: try await Self.supervise(host)
        case .server(let replica): try await ServerCommand.run(replica: replica, of: host)
        case .agent(let node): try await AgentCommand.run(node, of: host)
        case .network: try await NetworkCommand.run(host)
        case .simulatedNodes:
            try await reportingErrors(to: link) {
                try await SimulatedNodesProcess(hostFiles: host.directory.load()).run(link)
            }
        }
    }

    /// In the background it prints to its log. Inside namespaces, its parent prints for it.
    private static func supervise(_ host: HostSpecification) async throws {
        let printer = OwnNamespaces.current == nil ? HostEventPrinter(host.directory) : nil
        do {
            try await Launcher(host) { event in
                printer?.show(event)
                event.sendToParent()
            }.run()
        } catch {
            let failure = HostError(wrapping: error)
            HostEvent.failed(failure).sendToParent()
            throw printer == nil ? ExitCode.failure : reported(failure)
        }
    }
}
