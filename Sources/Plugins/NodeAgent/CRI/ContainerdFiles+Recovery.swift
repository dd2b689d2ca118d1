import Basics
import Host
import PodRuntime

/// A private containerd's databases describe images and containers, all of which can be made again.
/// After damage their folder is set aside whole, because its layers mean nothing without them.
extension ContainerdFiles {
    /// A disk that keeps damaging files must not be filled with copies of them.
    private static let copiesMax: Int = 3

    /// Holds the message about a recovery until an agent has passed it on.
    var recoveryNotice: String { root + "/recovery-notice" }

    /// Renames the folder, or throws what the owner has to do. containerd must not be running.
    func setDamagedDataAside() throws {
        let data: String = root + "/data"
        let damage: String = "a database of containerd in \(data) is damaged"
        // A new containerd would not know these containers, and their pods would run twice.
        guard !hasShims else {
            throw CommandError("\(damage), and its containers still run; reboot the host")
        }
        let places: [String] = (1...Self.copiesMax).map { "\(data).damaged-\($0)" }
        guard let place: String = places.first(where: { !Files.exists($0) }) else {
            throw CommandError("\(damage) once more; check the disk, and delete \(data).damaged-*")
        }
        try Files.rename(data, to: place)
        let notice: String =
            "a database of containerd was damaged, so its folder is now \(place), which you may"
            + " delete. Images are pulled again, and those of `martlet image import` are loaded"
            + " again. Import again any image that you gave to containerd with ctr"
        try Files.replace(recoveryNotice, with: Bytes(notice.utf8))
    }

    private var hasShims: Bool {
        Files.kernelEntries("/proc").contains { pid in
            Files.kernelText("/proc/\(pid)/comm") == "containerd-shim\n"
                && Files.kernelText("/proc/\(pid)/cmdline")?.contains("\0\(socket)\0") == true
        }
    }
}

extension CRIRuntime {
    /// Whether containerd has begun with an empty folder, and `takeRecoveryNotice` would say so.
    package var hasRecovered: Bool { daemon.map { Files.exists($0.files.recoveryNotice) } ?? false }

    /// Returns the message about a recovery once, as soon as the new containerd answers, and
    /// records it as an event. The caller loads the imported images again.
    package func takeRecoveryNotice() async -> String? {
        guard let path: String = daemon?.files.recoveryNotice,
            let notice: String = try? Files.readTextIfPresent(path),
            (try? await Self.version(of: client)) != nil
        else { return nil }
        warn("ContainerRuntimeReset", notice)
        Files.remove(path)
        return notice
    }
}
