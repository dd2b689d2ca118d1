import Basics
import Glibc
package import Host

/// Whole directories that wait on a node for a PersistentVolume to name them. Every step is one
/// rename. Blocking. See docs/internals/formats/staged-volumes.md.
package struct StagedVolumes: Sendable {
    private let storage: StorageFolder

    /// `storage` is the node's folder of volumes.
    package init(storage: String) { self.storage = StorageFolder(path: storage) }

    package var path: String { storage.path + "/.staged" }

    /// Moves the staged directory of this name into its place. False if there is none.
    func adopt(_ directory: String) throws(FileError) -> Bool {
        guard let name = directory.pathParts.last else { return false }
        do { try Files.rename("\(path)/\(name)", to: directory) } catch {
            guard error.code == ENOENT else { throw error }
            return false
        }
        return true
    }

    /// Moves a directory to the trash, where a volume that comes late still finds it.
    package func abandon(_ name: String, at seconds: Int64) throws(FileError) {
        // It is a copy of data that exists elsewhere.
        try storage.trash.add("\(path)/\(name)", at: seconds, isExpendable: true)
    }
}
