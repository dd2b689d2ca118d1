import AgentCore
import Basics
import CMartlet
import Glibc
package import Host

/// A pod's files in the places where programs expect those of a kubelet. Blocking.
///
/// Each place is recorded as a symbolic link in the pod's directory before it is made, so that it
/// goes with the pod. Other entries of those shared folders are never touched.
extension PodDirectory {
    /// The folders under `pods/UID/volumes` that hold bind mounts, by the field of a volume.
    package static let volumeFolders: [String: String] = [
        "emptyDir": "kubernetes.io~empty-dir", "configMap": "kubernetes.io~configmap",
        "secret": "kubernetes.io~secret", "projected": "kubernetes.io~projected",
        "downwardAPI": "kubernetes.io~downward-api",
        "persistentVolumeClaim": "kubernetes.io~local-volume",
        "ephemeral": "kubernetes.io~local-volume",
    ]
    private static let mounting: Locked<Void> = Locked(())

    private var logRecord: String { path + "/log-folder" }
    private var volumeRecord: String { path + "/volume-folder" }

    /// Moves the logs to `folder`, or to the one recorded earlier, and leaves a link behind. Logs
    /// that are already on another file system stay there, and `folder` becomes the link.
    package func publishLogs(in wanted: String) throws(FileError) {
        try Files.makeDirectories(path)
        if place(logRecord) == nil { try link(logRecord, to: wanted) }
        let folder: String = place(logRecord) ?? wanted
        let own: String = path + "/logs"
        try Self.makeShared(Files.folder(of: folder))
        // This succeeds only for a directory without logs.
        unsafe rmdir(own)
        if Files.linkTarget(own) == nil, Files.isDirectory(own) {
            guard Files.linkTarget(folder) == nil else { return }
            // Open files follow a rename, so running containers go on writing.
            guard (try? Files.rename(own, to: folder)) != nil else {
                return try Files.symbolicLink(folder, to: own)
            }
            Files.setMode(folder, 0o755)
        }
        if Files.linkTarget(folder) != nil { unsafe unlink(folder) }
        try Self.makeShared(folder)
        if Files.linkTarget(own) == nil { try link(own, to: folder) }
    }

    /// Links a container's log as `containers/NAME`, beside the `pods` folder that holds it.
    package func publishLog(container: String, attempt: Int, as name: String) throws(FileError) {
        guard let folder = place(logRecord) else { return }
        let links: String = Self.linkFolder(beside: folder)
        let target: String = Self.linkPrefix(folder) + "\(container)/\(attempt).log"
        guard Files.linkTarget(links + "/" + name) != target else { return }
        try Self.makeShared(links)
        Files.setMode(path + "/logs/" + container, 0o755)
        unsafe unlink(links + "/" + name)
        try Files.symbolicLink(links + "/" + name, to: target)
    }

    /// Removes the links to the logs whose paths in the pod's folder start with `prefix`.
    func withdrawLogLinks(prefix: String) throws(FileError) {
        guard let folder = place(logRecord) else { return }
        let links: String = Self.linkFolder(beside: folder)
        let start: String = Self.linkPrefix(folder) + prefix
        for name in try Files.entriesIfPresent(links)
        where Files.linkTarget(links + "/" + name)?.hasPrefix(start) == true {
            unsafe unlink(links + "/" + name)
        }
    }

    func withdrawLogs() throws(FileError) {
        try withdrawLogLinks(prefix: "")
        if let folder = place(logRecord) { Files.remove(folder) }
    }

    /// From now until the volumes are unmounted, `publishVolumes` may show them under `folder`.
    package func offerVolumes(under folder: String) throws(FileError) {
        if place(volumeRecord) == nil { try link(volumeRecord, to: folder) }
    }

    /// Calls `mount` with the folder for the pod's bind mounts, unless the pod has ended.
    package func publishVolumes(_ mount: (String) throws -> Void) throws {
        try Self.mounting.withLock { _ in
            if let folder = place(volumeRecord) { try mount(folder + "/volumes") }
        }
    }

    /// It removes only empty directories, so never a volume's data.
    func withdrawVolumes() throws(FileError) {
        try Self.mounting.withLock { _ throws(FileError) in
            guard let folder = place(volumeRecord) else { return }
            for kind in Set(Self.volumeFolders.values) {
                let parent: String = "\(folder)/volumes/\(kind)"
                for name in try Files.entriesIfPresent(parent) {
                    _ = unsafe martlet_unmount(parent + "/" + name)
                    unsafe rmdir(parent + "/" + name)
                }
                unsafe rmdir(parent)
            }
            unsafe rmdir(folder + "/volumes")
            unsafe rmdir(folder)
            unsafe unlink(volumeRecord)
        }
    }

    private var nodeDirectory: String { Files.folder(of: Files.folder(of: path)) }

    /// A link within the node's directory is relative, so that a copy has its own files.
    private func link(_ name: String, to target: String) throws(FileError) {
        let inside: Substring = target.trimmingPrefix(nodeDirectory + "/")
        try Files.symbolicLink(name, to: inside.count < target.count ? "../../" + inside : target)
    }

    /// Nil also for a path that is not named after this pod.
    private func place(_ record: String) -> String? {
        guard let target = Files.linkTarget(record), let uid = path.pathParts.last,
            target.hasSuffix(uid)
        else { return nil }
        return target.hasPrefix("../../") ? nodeDirectory + target.dropFirst(5) : target
    }

    private static func linkFolder(beside folder: String) -> String {
        Files.folder(of: Files.folder(of: folder)) + "/containers"
    }

    /// Relative, so that the link also works where a pod has mounted the folders elsewhere.
    private static func linkPrefix(_ folder: String) -> String {
        "../pods/\(folder.pathParts.last ?? "")/"
    }

    /// The mode does not depend on the agent's umask.
    private static func makeShared(_ path: String) throws(FileError) {
        if Files.isDirectory(path) { return }
        try makeShared(Files.folder(of: path))
        try Files.makeDirectory(path, mode: 0o755)
        Files.setMode(path, 0o755)
    }
}
