import AgentCore
import Basics
import Host
import Kinds
import Logging
import Objects
import PodRuntime
import Resources
import Store
import Views

/// Before its retention ends, a deleted volume is removed only on request.
extension VolumeReclaimer {
    /// Shows a sentence about what a purge would free, or with nil takes it back.
    package typealias Advise = @Sendable (_ message: String?) -> Void

    private struct Place: Sendable {
        let path: String
        let claim: String?
        let deletedSeconds: Int64?

        var name: String { path.pathParts.last.map(String.init) ?? path }
    }

    /// Takes the latest reading of the volumes' disk.
    package func setShortOfSpace(_ value: Bool) { isShort.update { $0 = value } }

    /// The oldest first. The first call after a deletion walks the volume.
    package func deletedVolumes() async throws -> [DeletedVolume] {
        let volumes: [Object] = Array(known.value.volumes.values)
        return try await storage.host.blocking { [self] in
            let measured: [String: UInt64] = sizes.withLock { $0 }
            var current: [String: UInt64] = [:]
            let deleted: [DeletedVolume] = try places(among: volumes).map { place in
                let bytes: UInt64 =
                    measured[place.path] ?? UInt64(clamping: VolumeTree.diskUsage(place.path).bytes)
                current[place.path] = bytes
                return DeletedVolume(
                    name: place.name, claim: place.claim, bytes: bytes,
                    deletedSeconds: place.deletedSeconds)
            }
            sizes.withLock { $0 = current }
            return deleted
        }
    }

    /// Removes the deleted volume of this name for good. It fails after an undo has taken it back.
    package func purge(_ name: String) async throws {
        report.withdrawn.withLock { _ = $0.insert(name) }
        defer { report.withdrawn.withLock { _ = $0.remove(name) } }
        // From here on an undo is refused, and the list shows one that came earlier.
        try await report.publish()
        let volumes: [Object] = try await storedVolumes()
        let kept: Set<String> = try await keep(volumes.filter { !isReclaimable($0) })
        try await storage.host.blocking { [self] in
            let doomed: [Place] = try places(among: volumes).filter { place in
                guard place.name == name else { return false }
                return try !kept.contains(Files.resolvedIfPresent(place.path) ?? place.path)
            }
            guard !doomed.isEmpty else {
                throw RuntimeError("NotFound", "\(name) is not a deleted volume any more")
            }
            let trash: VolumeTrash = storage.folder.trash
            let stuck: [String] = removing.withLock { _ in
                doomed.compactMap { trash.destroy($0.path) }
            }
            guard let path: String = stuck.first else { return }
            throw RuntimeError(
                "Error", "cannot remove \(path); is a file in it immutable or a mount point?")
        }
        log.info("purged the deleted volume \(name) on request")
    }

    /// While the disk is short, keeps saying how much of it the deleted volumes take.
    func reportShortages(_ advise: Advise) async {
        while !Task.isCancelled {
            guard isShort.value else {
                advise(nil)
                await isShort.wait { $0 }
                continue
            }
            if let deleted: [DeletedVolume] = try? await deletedVolumes() {
                let bytes: UInt64 = deleted.reduce(0) { $0.saturatingAdd($1.bytes) }
                let message: String =
                    "the disk is nearly full, and `martlet volume purge` would free \(bytes >> 20)"
                    + " MiB in \(counted(deleted.count, "deleted volume"))"
                advise(deleted.isEmpty ? nil : message)
            }
            await isShort.wait(milliseconds: 5_000) { !$0 }
        }
    }

    static func claim(of volume: Object) -> String {
        let holder: CoreV1.ObjectReference = CoreV1.PersistentVolume(volume).spec.claimRef
        return "\(holder.namespace)/\(holder.name)"
    }

    /// From the store, because the view may be behind an undo.
    private func storedVolumes() async throws -> [Object] {
        var pages = RangePages(RangeRequest(ResourceKind.persistentVolume.prefix()))
        var volumes: [Object] = []
        while let page: RangeResponse = try await pages.next(from: storage.access.store) {
            volumes += page.keyValues.compactMap { try? Object.decode($0) }
                .filter(storage.mayBeHere)
        }
        return volumes
    }

    /// The trash's directories, and those of the released `volumes` that have not got there, as on
    /// a disk without room for the move. Blocking.
    private func places(among volumes: [Object]) throws -> [Place] {
        var found: [Place] = try storage.folder.trash.entries().map {
            Place(path: $0.path, claim: VolumeTrash.claim(of: $0.path), deletedSeconds: $0.seconds)
        }
        for volume in volumes where isReclaimable(volume) {
            guard let path: String = try storage.folder.directory(of: volume),
                try Files.isPresent(path)
            else { continue }
            found.append(Place(path: path, claim: Self.claim(of: volume), deletedSeconds: nil))
        }
        return found
    }
}
