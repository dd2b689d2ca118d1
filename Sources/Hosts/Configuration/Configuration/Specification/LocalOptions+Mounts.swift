package import HostFiles

/// Without its mount, a pod would get an empty folder, and what it writes there could be lost.
/// These rules find the starts that would lead to that.
extension LocalOptions {
    /// The name of the flag in which a cluster remembers a mount.
    package static let mountFlag: String = "kind-mount"

    /// An error message if a mount of one of these nodes leads nowhere.
    package func goneMount(among nodes: [String], exists: (String) throws -> Bool) rethrows
        -> String?
    {
        for mount in mounts ?? [] where try nodes.contains(mount.node) && !exists(mount.hostPath) {
            return "\(mount.hostPath) is gone, which \(mount.node) has as the extra mount"
                + " \(mount.containerPath); bring it back, or give a kind file"
                + " without that mount in --kind-config"
        }
        return nil
    }

    /// An error message if a restored cluster had mounts, and this start says nothing about them.
    /// A backup alone must not give pods any folder of this machine.
    package func droppedMounts(ofSaved saved: RememberedFlags) -> String? {
        let former: [NodeMount] = saved.flags.values(of: Self.mountFlag).compactMap {
            NodeMount($0)
        }
        guard let first: NodeMount = former.first, mounts == nil, nodeNames == nil else {
            return nil
        }
        let more: String = former.count > 1 ? ", and \(former.count - 1) more" : ""
        return "nothing is restored: the saved cluster had extraMounts (\(first.hostPath) at"
            + " \(first.containerPath)\(more)), which a backup does not bring back; restore it with"
            + " --kind-config FILE. A kind file without extraMounts goes on without them"
    }
}
