package import Basics
import Crypto
import Host

/// A file of a restic repository. It is named by its SHA-256, so anyone can tell if it is intact.
package struct RepositoryFile: Sendable, Hashable {
    package enum Folder: String, Sendable {
        case data, index, snapshots, locks
    }

    package let folder: Folder
    package let id: String

    package init(_ folder: Folder, _ id: String) { (self.folder, self.id) = (folder, id) }

    /// Relative to the repository.
    package var path: String {
        folder == .data ? "data/\(id.prefix(2))/\(id)" : "\(folder.rawValue)/\(id)"
    }

    /// The name of a file with this content.
    package static func id(of bytes: Bytes) -> String { Bytes(SHA256.hash(data: bytes)).hex }

    /// False for the temporary files of writers, and for whatever else lies around.
    package static func isID(_ name: String) -> Bool {
        name.utf8.count == 64 && name.allSatisfy(\.isHexDigit)
    }
}

/// The folder or bucket that holds a repository. All calls block, and throw if they cannot tell the
/// answer. Paths are relative to the repository.
package protocol RepositoryStorage {
    func ids(in folder: RepositoryFile.Folder) throws -> Set<String>
    /// Reads every file of the folder. Returns the SHA-256 of each by its id.
    func sums(in folder: RepositoryFile.Folder) throws -> [String: String]
    func read(_ path: String) throws -> Bytes
    /// The file appears whole or not at all, and is durable when this returns.
    func write(_ bytes: Bytes, to path: String) throws
    func remove(_ path: String) throws
}

extension RepositoryStorage {
    /// Writes a file, and throws unless it reads back the same.
    func store(_ bytes: Bytes, at path: String) throws {
        try write(bytes, to: path)
        guard RepositoryFile.id(of: try read(path)) == RepositoryFile.id(of: bytes) else {
            throw HostError("\(path) does not read back as it was written")
        }
    }
}
