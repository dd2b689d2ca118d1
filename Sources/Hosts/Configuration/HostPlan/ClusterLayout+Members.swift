package import HostFiles
package import Store

/// What a replica's folder says about its place in the store.
package enum ReplicaFolder: Sendable {
    /// The store has told the replica of its removal.
    case removed
    case holdsData
    case empty
}

/// The layout gives every replica a place, but only the store knows which of them are members.
extension ClusterLayout {
    /// Decides which replicas to start, before the store can be asked. One with data always starts
    /// until the store has dismissed it, because a quorum may need it.
    package mutating func noteFolders(_ folder: (Replica) -> ReplicaFolder) {
        for index in replicas.indices {
            switch folder(replicas[index]) {
            case .removed: replicas[index].isRemoved = true
            case .holdsData: replicas[index].isRemoved = false
            case .empty: break
            }
        }
    }

    /// Takes over the store's list. An empty one comes from a replica that knows nothing yet.
    package mutating func noteMembers(_ members: [Member]) {
        guard !members.isEmpty else { return }
        for (index, replica) in replicas.enumerated() {
            // A member that etcdctl has added has no name until it runs.
            let address: String = "//\(replica.host):\(replica.peerPort)"
            replicas[index].isRemoved = !members.contains { member in
                member.name == replica.name || member.peerURLs.contains { $0.hasSuffix(address) }
            }
        }
    }
}
