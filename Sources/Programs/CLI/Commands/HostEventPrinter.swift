import Basics
import Host
import HostFiles
import Launcher
import Supervisor

/// Words the events of a running host. They all go to standard output, which is the host's log.
struct HostEventPrinter {
    private let directory: DataDirectory

    init(_ directory: DataDirectory) { self.directory = directory }

    @Sendable func show(_ event: HostEvent) {
        switch event {
        case .notice(let notice):
            let label: String = notice.level == .progress ? "" : "\(notice.level.rawValue): "
            say(label + advised(notice.message, notice.remedy))
        case .dashboard(let url):
            say("dashboard: \(url); sign in with: " + CommandWriter.current.martlet("dashboard"))
        case .ready: announce(CommandWriter.current)
        case .obstacles, .failed: break
        }
    }

    /// Prints the ready line. It reads the directory, because the host's address may have moved
    /// and the store may have removed a replica since the start.
    func announce(_ writer: CommandWriter) {
        let stored: StoredHost = directory.load()
        guard let layout: ClusterLayout = try? stored.layout else { return say("ready") }
        if let host: HostSettings = try? stored.joined {
            let identity: HostIdentity = host.identity
            guard let own: ServerAddress = host.ownServer else {
                let role: String = host.isWitness ? "witness" : "agent"
                return say("ready: \(role) \(identity.name) at \(identity.address)")
            }
            say("to add a host: \(writer.martlet("token create"))")
            say("ready: server \(identity.name) at \(own); next: \(writer.kubectl("get nodes"))")
        } else if layout.isStoreOnly {
            let endpoints: String = layout.storeEndpoints.joined(separator: ",")
            say("ready: store at \(endpoints); next: \(writer.martlet("store status"))")
        } else {
            let count: Int = layout.activeReplicas.count
            let servers: String =
                layout.externalStore.map { "\(counted(count, "server")) on etcd at \($0.text)" }
                ?? counted(count, "replica")
            // A fork's nodes are in its store, not in its layout.
            let isFork: Bool = layout.nodes.isEmpty && (try? stored.runtime.kind) == .simulated
            let nodes: String = isFork ? "simulated nodes" : counted(layout.nodes.count, "node")
            say("ready: \(servers), \(nodes); next: \(writer.kubectl("get nodes"))")
        }
    }
}
