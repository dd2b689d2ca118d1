import Admission
import ArgumentParser
import Basics
import Configuration
import Glibc
import Host
import HostFiles
import Resources
import Scheduler
import Server
import ServiceProxy

/// A command that runs a host, or one of its processes, from resolved settings.
protocol HostCommand: ParsableCommand {
    static var name: HostCommandName { get }
    var flags: DeclaredFlags<Self, First> { get }
    /// The words of its command line that are no flags of the table.
    var otherWords: [String] { get }

    func run(_ host: HostConfiguration) async throws
}

extension HostCommand {
    var otherWords: [String] { [] }
    var givenFlags: [GivenFlag] { flags.given }
}

extension HostConfiguration {
    /// The settings of a command line alone, for a process that has no data directory of Martlet's.
    static func resolve(_ command: HostCommandName, _ flags: [GivenFlag]) throws
        -> HostConfiguration
    {
        let asked = FlagSources(command, commandLine: flags, workingDirectory: currentDirectory())
        return try resolve(asked, stored: StoredHost(empty: DataDirectory(".")), facts: HostFacts())
    }

    /// Throws if the settings name what this machine lacks.
    func checkAgainstMachine() throws(FlagError) {
        let kubernetes: KubernetesOptions = specification.kubernetes
        if let mode = kubernetes.network.proxyMode {
            do { try mode.checkHost() } catch {
                throw FlagError("--proxy-mode \(mode.rawValue): \(error)")
            }
        }
        do { _ = try NodeSettings(arguments: kubernetes.kubeletArguments) } catch {
            throw FlagError("--kubelet-arg \(error)")
        }
        if flags.value(of: "admission-control-config-file") != nil {
            do { _ = try AdmissionSettings(kubernetes.access) } catch {
                throw FlagError(error.message)
            }
        }
        if let path: String = flags.value(of: "scheduler-config") {
            do { _ = try SchedulerConfiguration(file: path) } catch {
                throw FlagError("--scheduler-config: \(error)")
            }
        }
    }

    /// Only for the command that the user typed: a missing plugin must not stop a child's restart.
    func checkPlugins() throws(FlagError) {
        for path in specification.kubernetes.pluginPaths
        where unsafe access(path, X_OK) != 0 || Files.isDirectory(path) {
            throw FlagError("--plugin \(path) is not an executable file")
        }
    }
}

extension HostSpecification {
    /// Takes the parent's value out of the environment, so that no further program inherits it.
    static func takeHandedOver() throws(HostError) -> HostSpecification? {
        guard let text: String = Kubeconfig.variable(variable) else { return nil }
        unsafe unsetenv(variable)
        do { return try HostSpecification(decoding: Bytes(text.utf8)) } catch {
            throw HostError("\(variable): \(error)")
        }
    }
}
