package import AgentCore
import Basics
import Documents
package import Host
package import Objects
import PodRuntime

/// A path of the host that stands for another in hostPath volumes: for one of a node's own
/// folders, or for a user's. Nothing is mounted for it, so deleting the node cannot reach it.
package struct HostPathAlias: Sendable {
    package let path: String
    package let folder: String
    /// Whether paths below `path` lead below `folder`.
    let coversContents: Bool
    /// Whether `folder` is the node's, which a pod may see although it is in the data directory.
    private(set) var isOwn: Bool = true
    private(set) var isReadOnly: Bool = false
    private var disks: MountedDisks?

    package init(_ path: String, for folder: String, coversContents: Bool = true) {
        self.path = path
        self.folder = folder
        self.coversContents = coversContents
    }

    /// An alias for a folder or file of the user's.
    package init(_ path: String, forMounted folder: String, isReadOnly: Bool) {
        self.init(path, for: folder)
        (self.isOwn, self.isReadOnly) = (false, isReadOnly)
    }

    /// The same alias, which leads nowhere while the disk of its folder is not mounted.
    package func guarded(by disks: MountedDisks) -> HostPathAlias {
        var result: HostPathAlias = self
        result.disks = disks
        return result
    }

    /// See `MountedDisks.require`. Blocking.
    package func requireDisk() throws(RuntimeError) {
        do { try disks?.require(for: folder, among: MountTable()) } catch {
            throw error as? RuntimeError ?? RuntimeError("FailedMount", "\(error)")
        }
    }

    /// Whether a volume of this path contains `path`, and has something else than `folder` there.
    package func isUnseen(from given: String) -> Bool {
        path != folder && translate(given) == nil
            && path.pathParts.starts(with: given.pathParts.filter { $0 != "." })
    }

    /// Nil for a path that this alias does not cover.
    func translate(_ given: String) -> String? {
        let (parts, own) = (given.pathParts.filter { $0 != "." }, path.pathParts)
        guard parts.starts(with: own), coversContents || parts.count == own.count else {
            return nil
        }
        return ([folder[...]] + parts.dropFirst(own.count)).joined(separator: "/")
    }
}

extension VolumeDirectory {
    /// Bind-mounts a pod's volumes as `KIND/NAME` under `folder`, as a kubelet has them. Of claims
    /// it takes only those in `storage`, so that deleting the node's files reaches no other data.
    package func bind(_ pod: Object, under folder: String, storage: String) throws(FileError) {
        for volume in pod.spec["volumes"]?.elements ?? [] {
            guard var name = volume["name"]?.stringValue,
                let kind = PodDirectory.volumeFolders.first(where: { volume[$0.key] != nil })?.value
            else { continue }
            var source: String = root + "/" + name
            if volume["persistentVolumeClaim"] != nil || volume["ephemeral"] != nil {
                guard let target = Files.linkTarget(source), Files.folder(of: target) == storage
                else { continue }
                // The directory is named after its PersistentVolume.
                (source, name) = (target, String(target.pathParts.last ?? ""))
            }
            let target: String = "\(folder)/\(kind)/\(name)"
            guard let entry = VolumeTree.Entry(resolved: source),
                Files.identity(target) != Files.identity(source)
            else { continue }
            try VolumeTree.pin(entry, at: target)
        }
    }
}
