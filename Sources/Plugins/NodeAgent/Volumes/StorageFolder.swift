import Basics
import Glibc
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
        if Self.isAdopted(volume) { return entry(volume.name) }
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

    /// Gives a volume that another provisioner has made its entry in this folder: a link to where
    /// its data lies. Deleting the volume removes only the link. Blocking.
    func link(_ volume: Object, at entry: String) throws(FileError) {
        let data: String = CoreV1.PersistentVolume(volume).spec.local.path
        guard Self.isAdopted(volume), data.hasPrefix("/"), Files.isDirectory(data) else { return }
        try Files.makeDirectories(path)
        do { try Files.symbolicLink(entry, to: data) } catch {
            guard error.code == EEXIST else { throw error }
        }
    }

    private static func isAdopted(_ volume: Object) -> Bool {
        volume.annotation("martlet.io/adopted") != nil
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
