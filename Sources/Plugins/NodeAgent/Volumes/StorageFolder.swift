import Host
import Objects
import Views

/// A node's folder of provisioned volumes.
struct StorageFolder: Sendable {
    let path: String

    /// Inside the folder, so that it is on the same file system as the volumes.
    var trash: VolumeTrash { VolumeTrash(path: path + "/.trash") }

    /// The directory of a provisioned volume, if it belongs in this folder. Blocking.
    ///
    /// The path in a spec is immutable, but the data directory can move. A path that ends in
    /// `storage/NAME` therefore means `NAME` in this folder, unless only the path itself exists.
    func directory(of volume: Object) -> String? {
        let stored: String = CoreV1.PersistentVolume(volume).spec.local.path
        // Earlier releases ignored the path, and may have put data under the volume's name.
        if let named = entry(volume.name), !Files.list(named).isEmpty { return named }
        let parts: [Substring] = stored.pathParts
        guard parts.dropLast().last == "storage", let own = entry(String(parts[parts.count - 1]))
        else { return nil }
        return Files.exists(own) || !Files.exists(stored) ? own : nil
    }

    /// Whether the path names a volume's directory in this folder.
    func holds(_ directory: String) -> Bool {
        guard let real = Files.resolved(directory), let name = real.pathParts.last else {
            return false
        }
        return entry(String(name)).flatMap(Files.resolved) == real
    }

    private func entry(_ name: String) -> String? {
        let isPlain: Bool = name.pathParts == [name[...]] && name.utf8.first != UInt8(ascii: ".")
        return isPlain ? path + "/" + name : nil
    }
}
