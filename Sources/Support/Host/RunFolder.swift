import Basics
import Glibc

/// A data directory's folder under /run, for state that a reboot makes worthless.
///
/// It is in memory, and outlives the host's processes as the pods do. A rootless cluster has a /run
/// of its own, which ends with its pods. A process that may not write to /run keeps that state in
/// the data directory. Nothing that a container can write belongs here, because it could fill /run.
package enum RunFolder {
    /// The folder for the node whose directory this is. It may not exist yet. Blocking.
    package static func path(ofNode directory: String) -> String {
        guard isAvailable else { return directory }
        return path(ofHost: Files.folder(of: directory)) + "/" + (directory.pathParts.last ?? "")
    }

    /// Call it when the directory's pods have ended, and before the directory is deleted. Blocking.
    package static func remove(ofHost directory: String) {
        Files.remove(path(ofHost: directory))
    }

    private static var isAvailable: Bool { unsafe access("/run", W_OK) == 0 }

    /// The name follows from the real path, so a copy of the directory has its own folder.
    private static func path(ofHost directory: String) -> String {
        let real: String = Files.resolved(directory) ?? directory
        return "/run/martlet/host-" + String(CRC32C.checksum(Bytes(real.utf8)), radix: 16)
    }
}
