import Basics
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
    /// `storage/NAME` therefore means `NAME` in this folder. If the path itself still exists
    /// elsewhere, it belongs to another data directory, and is not this node's to use.
    func directory(of volume: Object) throws(FileError) -> String? {
        let stored: String = CoreV1.PersistentVolume(volume).spec.local.path
        let parts: [Substring] = stored.pathParts
        let own: String? =
            parts.dropLast().last == "storage" ? entry(String(parts[parts.count - 1])) : nil
        // Earlier releases ignored the path, and may have put data under the volume's name.
        if let named = entry(volume.name), named != own, try !Files.entriesIfPresent(named).isEmpty
        {
            return named
        }
        return own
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
