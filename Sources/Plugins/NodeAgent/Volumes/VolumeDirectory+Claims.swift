import Basics
import Glibc
import Host

/// A claim is a symbolic link in the pod's directory, so that its data outlives the pod.
extension VolumeDirectory {
    /// Pods that start together take turns with a volume, so that only the first one changes it.
    private static let turns: Locked<[String: (turn: Locked<Void>, users: Int)]> = Locked([:])

    /// Ends the pod's use of its claims.
    package func unlinkClaims() throws {
        for name in try Files.entriesIfPresent(root)
        where Files.linkTarget(root + "/" + name) != nil {
            Files.remove(root + "/" + name)
        }
    }

    /// Links the directory as a volume. It gets the `group` only if no other pod uses it.
    func attach(_ target: String, as name: String, group: UInt32?, policy: String?)
        throws(FileError)
    {
        guard Files.linkTarget(root + "/" + name) != target else { return }
        let turn: Locked<Void> = Self.turns.withLock { turns in
            let entry: (turn: Locked<Void>, users: Int) = turns[target] ?? (Locked(()), 0)
            turns[target] = (entry.turn, entry.users + 1)
            return entry.turn
        }
        defer {
            Self.turns.withLock { turns in
                turns[target]?.users -= 1
                if turns[target]?.users == 0 { turns[target] = nil }
            }
        }
        try turn.withLock { _ throws(FileError) in
            if let group, try !isLinked(target) {
                try VolumeTree.share(target, with: group, policy: policy, isStopped: isStopped)
            }
            try Files.makeDirectories(root, mode: 0o755)
            unsafe unlink(root + "/" + name)
            try Files.symbolicLink(root + "/" + name, to: target)
        }
    }

    /// Whether another pod of the node has the directory as a volume.
    private func isLinked(_ target: String) throws(FileError) -> Bool {
        let pods: String = Files.folder(of: Files.folder(of: root))
        for uid in try Files.directories(in: pods) {
            let volumes: String = "\(pods)/\(uid)/volumes"
            guard volumes != root else { continue }
            let names: [String] = try Files.entriesIfPresent(volumes)
            if names.contains(where: { Files.linkTarget(volumes + "/" + $0) == target }) {
                return true
            }
        }
        return false
    }
}
