import Basics
import Credentials
package import HostFiles
package import ReplicaCore
package import Supervisor

/// Keeps a data directory of `martlet up` in step with changes of the members.
package struct LocalReplica {
    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }

    package init(_ hostFiles: StoredHost) {
        self.hostFiles = hostFiles
    }

    /// Where a replica that listens for peers here serves clients: one port below, as `martlet up`
    /// lays it out. Others say it themselves.
    package func clientURLs(peerHost: String, peerPort: Int) throws -> [String] {
        let layout = try hostFiles.layout
        guard layout.holdsAllReplicas else { return [] }
        return ["\(layout.isPlaintext ? "http" : "https")://\(peerHost):\(peerPort - 1)"]
    }

    /// Lays out the next replica: its ports and certificates. Answers false where it is none of
    /// this folder.
    package func layOut(_ member: ReplicaMember, id: String, notify: Notify) throws -> Bool {
        var layout = try hostFiles.layout
        guard layout.holdsAllReplicas, !directory.isJoinedHost else { return false }
        if let known = layout.replicas.firstIndex(where: { $0.name == member.name }) {
            layout.replicas[known].isRemoved = false
            try directory.write(layout)
            return true
        }
        let number = layout.replicas.count + 1
        guard member.name == "replica-\(number)", let id = UInt64(id, radix: 16) else {
            notify(
                .progress(
                    "\(directory.path) is left as it is: its next replica is replica-\(number)"))
            return false
        }
        let apiPort = (layout.replicas.map(\.apiPort).max() ?? 0) + 1
        layout.replicas.append(
            ClusterLayout.Replica(
                number: number, memberID: id, host: member.peerHost,
                storePort: member.peerPort - 1, apiPort: apiPort))
        var grown: StoredHost = hostFiles
        grown.layoutFile = .present(layout)
        try ClusterPKI(directory, now: .now()).issueAll(for: grown, now: .now())
        try directory.write(layout)
        notify(
            .progress(
                "replica-\(number) is laid out", remedy: .runReplica(number, in: directory.path)))
        return true
    }

    /// The last replica goes; others keep their place, because replicas are counted.
    package func forget(_ name: String) throws {
        var layout = try hostFiles.layout
        guard layout.replicas.count > 1,
            let index = layout.replicas.firstIndex(where: { $0.name == name })
        else { return }
        if index == layout.replicas.count - 1 {
            layout.replicas.removeLast()
        } else if layout.holdsAllReplicas {
            layout.replicas[index].isRemoved = true
        }
        try directory.write(layout)
    }
}
