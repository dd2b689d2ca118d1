import AgentCore
import Basics
import Host
import Kinds
import Objects
import PodRuntime

/// Tells the servers which volumes' directories a node has, in use or in its trash, so that an
/// undo knows whether data can return. See docs/internals/formats/volume-trash.md.
final class DirectoryReport: Sendable {
    private static let key: String = "martlet.io/volume-directories"
    private static let countMax: Int = 2000

    private let storage: LocalStorage
    /// What the Node is known to have.
    private let published: Locked<Set<String>?> = Locked(nil)
    /// The names that are about to be purged, and no longer count as being in the trash.
    let withdrawn: Locked<Set<String>> = Locked([])

    init(_ storage: LocalStorage) { self.storage = storage }

    /// Writes the Node if the directories have changed, leaving out the `doomed` trash folders.
    func publish(without doomed: Set<Int64> = []) async throws {
        let folder: StorageFolder = storage.folder
        let purged: Set<String> = withdrawn.withLock { $0 }
        let names: Set<String> = try await storage.host.blocking {
            // A directory that moves meanwhile, in either direction, is seen at least once.
            let all: [String] =
                try Files.entriesIfPresent(folder.path)
                + folder.trash.names(without: doomed).filter { !purged.contains($0) }
                + Files.entriesIfPresent(folder.path)
            return Set(all.filter { !$0.hasPrefix(".") })
        }
        guard published.withLock({ $0 != names }) else { return }
        let sums: [String] = names.map { String(CRC32C.checksum(Bytes($0.utf8)), radix: 16) }
        let text: String? = sums.count > Self.countMax ? nil : sums.sorted().joined(separator: ",")
        try await storage.access.edit(.node, name: storage.nodeName) {
            $0.setAnnotation(Self.key, text)
        }
        published.withLock { $0 = names }
    }
}
