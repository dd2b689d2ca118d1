import AgentCore
import Basics
import Documents
package import Host

/// Remembers the mount point that holds each of a node's extra mounts. While a disk is not mounted,
/// its mount point is an empty folder, and what a pod writes there is hidden later. Blocking.
package final class MountedDisks: Sendable {
    /// A JSON object with the mount point of each folder.
    private let file: String
    private let writing: Locked<Void> = Locked(())

    package init(file: String) { self.file = file }

    /// Throws if the disk that has held the folder is not mounted. Otherwise it remembers the
    /// present one.
    package func require(for folder: String, among mounts: MountTable) throws {
        // These stay as the user wrote them, because a link may lead elsewhere after a restart.
        let parts: [Substring] = folder.pathParts
        let points: [String] = (0...parts.count)
            .map { "/" + parts.prefix($0).joined(separator: "/") }
            .filter { $0 == "/" || Files.resolved($0).map(mounts.contains) == true }
        try writing.withLock { _ in
            var known: JSON = try read()
            let former: String = known[folder]?.stringValue ?? "/"
            guard points.contains(former) else {
                throw RuntimeError(
                    "FailedMount",
                    "the extra mount \(folder) is on a disk that is not mounted at \(former);"
                        + " mount it, or delete \(file) if the data has moved off that disk")
            }
            guard let point: String = points.last, point != former else { return }
            known[folder] = .string(point)
            try Files.replace(file, with: known.bytes(), syncs: true)
        }
    }

    private func read() throws -> JSON {
        guard let text: String = try Files.readTextIfPresent(file) else { return [:] }
        guard let json = try? JSON.parse(Bytes(text.utf8)), json.objectValue != nil else {
            throw RuntimeError("FailedMount", "\(file) is damaged; mount all disks, and delete it")
        }
        return json
    }
}
