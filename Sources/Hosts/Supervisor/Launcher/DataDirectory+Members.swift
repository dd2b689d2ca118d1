import Credentials
import HTTP
package import Host
package import HostFiles
import HostPlan
import NIOCore
import NIOPosix
import RemoteStore
import ReplicaCore
import Store

extension StoredHost {
    /// The layout, with the removals that the store has told replicas of since it was written.
    package func currentLayout() throws(HostError) -> ClusterLayout {
        var layout: ClusterLayout = try layout
        for (index, replica) in layout.replicas.enumerated()
        where directory.folder(of: replica) == .removed {
            layout.replicas[index].isRemoved = true
        }
        return layout
    }
}

extension DataDirectory {
    func folder(of replica: ClusterLayout.Replica) -> ReplicaFolder {
        let files = ReplicaDirectory(replicaPath(replica.number))
        if Files.exists(files.removal) { return .removed }
        return Files.mayExist(files.identity) ? .holdsData : .empty
    }

    /// Records which of a local cluster's replicas the store lists. Without an answer, the layout
    /// stays as it is. Blocking.
    func learnMembers() throws(HostError) {
        let hostFiles: StoredHost = load()
        let layout: ClusterLayout = try hostFiles.layout
        guard layout.replicas.count > 1, layout.externalStore == nil else { return }
        let members: [Member]? = try? blockOn {
            let channel = GRPCChannel(
                endpoints: try ExternalStore(endpoints: layout.storeEndpoints).addresses(),
                tls: try OwnerCertificate.tls(hostFiles),
                group: MultiThreadedEventLoopGroup.singleton)
            defer { channel.close() }
            let store = RemoteStore(
                channel: channel, timeoutMilliseconds: 2_000, patienceMilliseconds: 1_000)
            return try await store.status().members
        }
        guard let members else { return }
        let learned: ClusterLayout = try updateLayout { $0.noteMembers(members) }
        guard learned != layout, !layout.isStoreOnly else { return }
        // The kubeconfig's current context may name a server that has left.
        do { try listInKubeconfig([]) } catch { throw HostError(wrapping: error) }
    }
}
