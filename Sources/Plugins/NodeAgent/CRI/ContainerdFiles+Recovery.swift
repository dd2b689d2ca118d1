import AgentCore
import Basics
import Host
import PodRuntime

/// A private containerd's databases describe images and containers, all of which can be made again.
/// After damage their folder is set aside whole, because its layers mean nothing without them.
extension ContainerdFiles {
    /// A disk that keeps damaging files must not be filled with copies of them.
    private static let copiesMax: Int = 3

    /// The file in the databases' folder that has `LoadedImages.tags`, one a line.
    static let loadedList: String = "martlet-loaded-images"

    /// Holds the path of the renamed folder until an agent has told about the recovery.
    var recoveryNotice: String { root + "/recovery-notice" }

    /// Renames the folder, or throws what the owner has to do. containerd must not be running.
    func setDamagedDataAside() throws {
        let data: String = root + "/data"
        let damage: String = "a database of containerd in \(data) is damaged"
        // A new containerd would not know these containers, and their pods would run twice.
        guard !hasShims else {
            throw HostError("\(damage), and its containers still run; reboot the host")
        }
        let places: [String] = (1...Self.copiesMax).map { "\(data).damaged-\($0)" }
        guard let place: String = places.first(where: { !Files.exists($0) }) else {
            throw HostError("\(damage) once more; check the disk, and delete \(data).damaged-*")
        }
        try Files.rename(data, to: place)
        try Files.replace(recoveryNotice, with: Bytes(place.utf8))
    }

    /// Leaves the file alone if it is up to date. Blocking.
    func recordLoaded(_ tags: [String]) throws {
        let path: String = "\(root)/data/\(Self.loadedList)"
        let text: String = tags.map { $0 + "\n" }.joined()
        guard try Files.readTextIfPresent(path) != text else { return }
        try Files.replace(path, with: Bytes(text.utf8), syncs: true)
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
    /// records it as an event. `reload` gives containerd the images of `martlet image import`.
    package func takeRecoveryNotice(after reload: () async -> Void) async -> String? {
        guard let path: String = daemon?.files.recoveryNotice,
            let place: String = try? Files.readTextIfPresent(path),
            (try? await Self.version(of: client)) != nil
        else { return nil }
        await reload()
        guard let present: [RuntimeImage] = try? await images?.list() else { return nil }
        let list: String? = try? Files.readTextIfPresent("\(place)/\(ContainerdFiles.loadedList)")
        let notice: String =
            "a database of containerd was damaged, so its folder is now \(place), which you may"
            + " delete. Images are pulled again, and those of `martlet image import` are loaded"
            + " again. "
            + LoadedImages.advice(
                recorded: list?.split(separator: "\n").map { String($0) }, present: present)
        warn("ContainerRuntimeReset", notice)
        Files.remove(path)
        return notice
    }

    /// Runs until the task is cancelled. Nothing tells the agent of an import with `ctr`.
    func keepRecordingImages() async {
        var told: String?
        while await Pulse.deadlines.nextBeat(ofMilliseconds: 10_000) {
            let failure: String? = await recordImages()
            if let failure, failure != told { log.warning(failure) }
            told = failure
        }
    }

    /// Returns why the list cannot be written. While containerd is down, the old list stays.
    @discardableResult
    func recordImages() async -> String? {
        guard let files: ContainerdFiles = daemon?.files,
            let present: [RuntimeImage] = try? await images?.list()
        else { return nil }
        do {
            try await onThread { try files.recordLoaded(LoadedImages.tags(in: present)) }
            return nil
        } catch {
            return "cannot record which images were imported: \(error)"
        }
    }
}
