import Basics
package import Catalogue
package import Documents
import Glibc
import Host
import HostFiles
import Rewinding
import Views

/// A PersistentVolume whose data lies in a node's data directory.
package struct LocalVolume {
    package let name: String
    package let node: String
    /// As provisioned. The data directory may have moved since.
    package let path: String
    /// `NAMESPACE/NAME`, or the volume's own name if it has no claim.
    package let claim: String
    /// No pod has had it, so it may have no directory yet.
    package let isUnused: Bool
    package let isRetained: Bool
    /// Where its data was before it was moved, and so where older backups have it.
    package let origins: [VolumePlace]
    /// Whether a restore or an undo has bound it. The provisioner names a volume after its claim.
    package let isRestored: Bool
    /// Whether another provisioner has made it. Its node has a link to it under the volume's name.
    private let isAdopted: Bool

    package init?(_ json: JSON) {
        let volume = CoreV1.PersistentVolume(json)
        let annotations = volume.metadata.annotations
        guard let name = volume.metadata.name.ifPresent,
            annotations["pv.kubernetes.io/provisioned-by"] == "martlet.io/local-path",
            let node = annotations["volume.kubernetes.io/selected-node"]
        else { return nil }
        self.name = name
        self.node = node
        path = volume.spec.local.path
        isAdopted = annotations["martlet.io/adopted"] != nil
        let holder = volume.spec.claimRef
        let parts: [String] = [holder.namespace, holder.name].compactMap(\.ifPresent)
        claim = parts.isEmpty ? name : parts.joined(separator: "/")
        isUnused = annotations["martlet.io/volume-use"] == "unused"
        isRetained = volume.spec.persistentVolumeReclaimPolicy == "Retain"
        origins = NewVolume.origins(of: json).map { VolumePlace(node: $0.node, name: $0.name) }
        isRestored = origins.isEmpty && holder.uid.ifPresent.map { name != "pvc-" + $0 } == true
    }

    /// The ways to get the data back after the removal of its node.
    package func adviceIfStranded(target: String?) -> String {
        let move = target.map { " and run `martlet volume move \(claim) --to \($0)`" }
        let local = node.hasPrefix("node-") ? " (in a local cluster, raise --nodes again)" : ""
        return "the data of claim \(claim) is on the removed node \(node), so no pod can use it;"
            + " rejoin that host\(local)\(move ?? ""),"
            + " or run `martlet backup restore --claim \(claim)`"
    }

    /// Where the node looks for its directory, in this order.
    package var places: [VolumePlace] {
        let parts: [Substring] = isAdopted ? ["storage", name[...]] : path.pathParts.suffix(2)
        let other: [String] = parts.count == 2 && parts[0] == "storage" ? [String(parts[1])] : []
        return ([name] + other).map { VolumePlace(node: node, name: $0) }
    }
}

extension DataDirectory {
    /// Where a node of this host keeps its local volumes.
    package func storagePath(_ node: String) -> String { nodePath(node) + "/storage" }
}

extension Files {
    /// What a new file system may hold.
    package static let lostAndFound: String = "lost+found"

    /// The entries of a `storage` folder, but for `lost+found` and the hidden ones.
    package static func volumeNames(in folder: String) throws -> [String] {
        try entriesIfPresent(folder).filter {
            $0.utf8.first != UInt8(ascii: ".") && $0 != lostAndFound
        }
    }

    /// Also if its directory is read-only, which only root may move to another folder.
    package static func moveVolume(_ name: String, from folder: String, to target: String) throws {
        try moveVolume("\(folder)/\(name)", to: "\(target)/\(name)")
    }

    package static func moveVolume(_ old: String, to new: String) throws {
        var status = stat()
        let isReadOnly: Bool =
            unsafe lstat(old, &status) == 0 && status.st_mode & (S_IFMT | S_IWUSR) == S_IFDIR
        if isReadOnly { setMode(old, status.st_mode & 0o7777 | S_IWUSR) }
        try rename(old, to: new)
        if isReadOnly { setMode(new, status.st_mode & 0o7777) }
    }
}
