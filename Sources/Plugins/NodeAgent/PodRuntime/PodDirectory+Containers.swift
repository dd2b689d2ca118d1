package import AgentCore
import Basics
import CMartlet
import Glibc
package import Host
import Views

/// The files that containers have on either runtime. Blocking.
extension PodDirectory {
    package var resolver: String { path + "/resolv.conf" }

    private func folder(_ name: String, _ attempt: Int) -> String {
        containerPath(Self.containerDirectory(name: name, attempt: attempt))
    }

    package func prepare(_ container: ContainerConfiguration) throws(FileError) {
        let folder: String = folder(container.name, container.attempt)
        Files.remove(folder)
        try Files.makeDirectories(folder)
        try Files.makeDirectories(path + "/logs/" + container.name)
        try Files.write([], to: folder + "/termination-log", mode: 0o666)
        if CoreV1.Container(container.spec).terminationMessagePolicy == "FallbackToLogsOnError" {
            try Files.write([], to: folder + "/message-from-log")
        }
    }

    /// Marks a prepared container if it can write to a volume that outlives the pod.
    package func markLastingWrites(of container: ContainerConfiguration) throws(FileError) {
        let lasts: Bool = container.mounts.contains {
            !$0.isReadOnly && !$0.hostPath.pathParts.starts(with: path.pathParts)
        }
        guard lasts else { return }
        try Files.write([], to: syncMarker(container.name, attempt: container.attempt))
    }

    /// The file of `markLastingWrites`. It is removed once those writes are on the disk.
    package func syncMarker(_ name: String, attempt: Int) -> String {
        folder(name, attempt) + "/sync-at-exit"
    }

    /// The container's volumes and the files that the agent provides, outer mounts first.
    package func mounts(of container: ContainerConfiguration) -> [Mount] {
        let target: String = CoreV1.Container(container.spec).terminationMessagePath
        let message = Mount(
            hostPath: folder(container.name, container.attempt) + "/termination-log",
            containerPath: target.isEmpty ? "/dev/termination-log" : target, isReadOnly: false)
        var own: [Mount] = [
            Mount(hostPath: hosts, containerPath: "/etc/hosts", isReadOnly: false), message,
        ]
        if container.sandbox != nil {
            own.append(
                Mount(
                    hostPath: resolver, containerPath: "/etc/resolv.conf",
                    isReadOnly: container.isRootReadOnly))
        }
        for volume in container.mounts {
            // No mount point can be made inside a read-only volume.
            own.removeAll {
                $0.components == volume.components
                    || (volume.isReadOnly && $0.components.starts(with: volume.components))
            }
        }
        return (own + container.mounts).sorted { $0.components.count < $1.components.count }
    }

    /// Records that the whole node stops, so that the container's exit code is not its result.
    package func markStopped(_ container: RuntimeContainer) throws(FileError) {
        try Files.write([], to: folder(container.name, container.attempt) + "/stopped")
    }

    /// Adds what the files say about a container that has ended.
    package func ended(_ container: RuntimeContainer) -> RuntimeContainer {
        let folder: String = folder(container.name, container.attempt)
        var result: RuntimeContainer = container
        if (try? Files.isPresent(folder + "/stopped")) == true { result.state = .lost }
        guard case .exited(let code, _) = result.state else { return result }
        var message: Bytes = Self.lastBytes(4096, of: folder + "/termination-log") ?? []
        if message.isEmpty, code != 0, Files.exists(folder + "/message-from-log") {
            let log = LogFile(logPath(container: container.name, attempt: container.attempt))
            var formatter = LogFormatter(LogOptions())
            log.open(tailLines: 80)
            while case let chunk = log.read(), !chunk.isEmpty { message += formatter.take(chunk) }
            message = Bytes(message.suffix(2048))
        }
        if !message.isEmpty {
            result.terminationMessage = String(decoding: message, as: UTF8.self)
        }
        return result
    }

    /// Nil if the file is missing or unreadable.
    private static func lastBytes(_ count: Int, of path: String) -> Bytes? {
        let descriptor: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var bytes = Bytes(repeating: 0, count: count)
        let start: Int = max(lseek(descriptor, 0, SEEK_END) - count, 0)
        let length: Int = unsafe pread(descriptor, &bytes, count, start)
        return length < 0 ? nil : Bytes(bytes.prefix(length))
    }

    package func remove(_ container: RuntimeContainer) throws(FileError) {
        Files.remove(folder(container.name, container.attempt))
        let log: String = logPath(container: container.name, attempt: container.attempt)
        Files.remove(log)
        for file in LogFile.rotated(log) { Files.remove(file) }
        try withdrawLogLinks(prefix: "\(container.name)/\(container.attempt).log")
    }

    /// Discards the volumes in memory. Unmounting fails for all others.
    package func unmountVolumes() throws(FileError) {
        try withdrawVolumes()
        for name in try Files.entriesIfPresent(volumes) {
            let path: String = volumes + "/" + name
            if unsafe martlet_unmount(path) == 0 { unsafe rmdir(path) }
        }
    }

    /// Does that for every pod of a node, also for those that have no sandbox.
    package static func unmountVolumes(ofNode directory: String) throws(FileError) {
        for uid in try Files.directories(in: directory + "/pods") {
            try PodDirectory(path: "\(directory)/pods/\(uid)").unmountVolumes()
        }
    }

    /// After an error the records of what is left stay, so that it can be tried again.
    package func remove() throws(FileError) {
        try unmountVolumes()
        try withdrawLogs()
        Files.remove(path)
        forgetSyncs()
    }
}
