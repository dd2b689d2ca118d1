import ArgumentParser
import Basics
import Configuration
import Host
import HostFiles
import Server
import Supervisor

/// `martlet network`
struct NetworkCommand: HostCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "network", abstract: "Run the Service proxy, DNS and ingress of this host.",
        discussion: "`martlet start` prepares the data directory and starts this for you.")

    static let name: HostCommandName = .network

    @OptionGroup var flags: DeclaredFlags<NetworkCommand, First>

    func run(_ host: HostConfiguration) async throws {
        try await Self.run(host.specification)
    }

    static func run(_ host: HostSpecification) async throws {
        let (directory, kubernetes) = (host.directory, host.kubernetes)
        try await runSupervised { link in
            let stop = StopLatch()
            let isOrphaned = Locked(false)
            StopSignals.whenRaised {
                isOrphaned.withLock { $0 = false }
                stop.raise()
            }
            link?.whenSupervisorEnds {
                isOrphaned.withLock { $0 = !stop.isRaised }
                stop.raise()
            }
            let hostFiles: StoredHost = directory.load()
            let options: KubernetesOptions = kubernetes.inheriting(from: try hostFiles.joined)
            try await NetworkProcess(hostFiles: hostFiles, kubernetes: options, link: link)
                .run(until: stop) { isOrphaned.withLock { $0 } }
        }
    }
}
