import Credentials
import HTTP
package import HostFiles
import RemoteStore
import Sandbox
import Store
package import Supervisor

/// The one process that stands in for all agents under `--runtime simulated`. Its nodes need not be
/// those of the data directory, so it uses the store's own credentials.
package struct SimulatedNodesProcess {
    package static let name: String = DataDirectory.simulatedNodesName

    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }

    package init(hostFiles: StoredHost) { self.hostFiles = hostFiles }

    /// Runs until a signal comes or the supervisor ends.
    package func run(_ link: SupervisorLink) async throws {
        let stop: StopLatch = .atSignal(orEndOf: link)
        let (layout, network) = (try hostFiles.layout, try hostFiles.network)
        let channel: GRPCChannel = try directory.store(of: layout).channel()
        defer { channel.close() }
        let remote = RemoteStore(channel: channel, commitsWhole: layout.externalStore == nil)
        let store: any Store = try await AccessKeys(directory: directory).objectStore(
            remote, AccessOptions(), .process)
        await stop.run {
            await LiveNodes(layout.nodes, ranges: network.podRanges, store: store, log: .process)
                .run { link.send(.ready) }
        }
    }
}
