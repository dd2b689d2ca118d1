import Basics

/// The rule by which everything on one file system shares its free space. Pure.
///
/// As the disk fills, backups stop, then the archive. Only below that does a node evict pods, or a
/// replica raise its alarm. Work that a replica cannot do without goes on until the last bytes,
/// which are for the log and the keyspace.
public struct DiskBudget: Sendable, Hashable {
    /// Free space that some work must leave, and what it is kept for.
    public struct Floor: Sendable, Hashable {
        public let bytes: UInt64
        let purpose: String
    }

    /// One step of some work.
    public struct Request: Sendable {
        let work: DiskWork
        let bytes: UInt64
        let files: UInt64
        let takenBytes: UInt64
        let freeAtStart: UInt64

        /// - Parameters:
        ///   - takenBytes: what the work has asked for in all, including `bytes`.
        ///   - freeAtStart: the free bytes before its first step.
        public init(
            _ work: DiskWork, bytes: UInt64, files: UInt64 = 0, takenBytes: UInt64,
            freeAtStart: UInt64
        ) {
            self.work = work
            self.bytes = bytes
            self.files = files
            self.takenBytes = takenBytes
            self.freeAtStart = freeAtStart
        }
    }

    public var space: DiskSpace
    public var holdsReplica: Bool = false
    public var holdsTrash: Bool = false
    /// The hard and soft eviction thresholds of the nodes that use this file system.
    public var byteThresholds: [Threshold] = []
    public var fileThresholds: [Threshold] = []
    /// What other work is about to write.
    public var promisedBytes: UInt64 = 0

    public init(_ space: DiskSpace) { self.space = space }

    private var limits: SpaceLimits { SpaceLimits(totalBytes: space.totalBytes) }

    /// Whether a node asks for a purge of its trash: at an eviction threshold, and also before a
    /// replica would raise its alarm or the disk would be full.
    public var isShort: Bool {
        nodeFloors.contains { space.freeBytes < $0.bytes } || space.freeFiles < fileFloor
    }

    /// The free bytes that a node compares with its thresholds. Files of unfinished work count as
    /// free, because that work gives them back; not so once the disk is close to full.
    public static func freeBytes(of space: DiskSpace, disregarding heldBytes: UInt64) -> UInt64 {
        guard space.freeBytes >= SpaceLimits(totalBytes: space.totalBytes).reserve else {
            return space.freeBytes
        }
        return max(space.freeBytes, min(space.totalBytes, space.freeBytes.saturatingAdd(heldBytes)))
    }

    /// Why the step cannot be taken; nil if it can.
    public func refusal(of request: Request) -> String? {
        guard space.totalBytes > 0 else { return nil }
        let work: DiskWork = request.work
        if work.isOptional, request.files > 0, space.totalFiles > 0,
            space.freeFiles < request.files.saturatingAdd(fileFloor + fileFloor / 8)
        {
            return "\(space.freeFiles) inodes are left on its file system, of which"
                + " \(fileFloor + fileFloor / 8) are not for \(work.name) (eviction threshold)"
        }
        let floor: Floor = floor(for: request)
        let promised: UInt64 = work.isOptional ? promisedBytes : 0
        let needed: UInt64 = floor.bytes.saturatingAdd(promised).saturatingAdd(request.bytes)
        guard space.freeBytes < needed else { return nil }
        var text: String =
            "\(space.freeBytes >> 20) MiB are left on its file system, of which"
            + " \(floor.bytes >> 20) MiB are not for \(work.name) (\(floor.purpose))"
        if promised >> 20 > 0 { text += "; other work is writing \(promised >> 20) MiB" }
        if request.bytes >> 20 > 0 { text += "; \((request.bytes >> 20) + 1) MiB are needed" }
        return text
    }

    /// What must still be free after the step.
    public func floor(for request: Request) -> Floor {
        var highest = Floor(
            bytes: storeFloor(for: request),
            purpose: holdsReplica || !request.work.isOptional ? "kept for the store" : "kept free")
        guard request.work.isOptional else { return highest }
        for floor in nodeFloors {
            if request.work.outlastsShortage, request.freeAtStart < floor.bytes { continue }
            // Room for the pods' next writes. A small file is hardly the cause of a shortage.
            var margin: UInt64 = min(
                64 << 20, floor.bytes / 4, request.takenBytes.saturatingAdd(8 << 20))
            if request.work == .archive { margin = min(margin / 2, 4 << 20) }
            let bytes: UInt64 = floor.bytes.saturatingAdd(margin)
            if bytes > highest.bytes { highest = Floor(bytes: bytes, purpose: floor.purpose) }
        }
        return highest
    }

    private func storeFloor(for request: Request) -> UInt64 {
        let limits: SpaceLimits = limits
        switch request.work {
        case .backup, .temporaryCopy: return holdsReplica ? 2 * limits.reserve : limits.lastBytes
        // With less free space, a replica could not clear an alarm that something else has caused.
        case .archive, .download, .image: return holdsReplica ? limits.enough : limits.lastBytes
        case .defragment(let reusable):
            let alarm: UInt64 = max(limits.bareMin, limits.reserve.saturatingSubtract(reusable))
            return request.freeAtStart < alarm ? 2 * limits.lastBytes : alarm + limits.lastBytes
        // Even the last bytes are shared with these: afterwards the log can be truncated.
        case .logSnapshot: return min(limits.lastBytes, space.freeBytes / 2)
        case .catchingUp: return min(2 * limits.lastBytes, request.freeAtStart / 2)
        }
    }

    /// The levels at which a node reports a shortage.
    private var nodeFloors: [Floor] {
        guard space.totalBytes > 0 else { return [] }
        var floors: [Floor] = byteThresholds.map {
            Floor(bytes: Self.value($0, of: space.totalBytes), purpose: "eviction threshold")
        }
        if holdsTrash {
            let reserve: UInt64 = limits.reserve
            let bytes: UInt64 = holdsReplica ? reserve + reserve / 4 : limits.lastBytes
            floors.append(
                Floor(bytes: bytes, purpose: holdsReplica ? "kept for the store" : "kept free"))
        }
        return floors
    }

    private var fileFloor: UInt64 {
        guard space.totalFiles > 0 else { return 0 }
        return fileThresholds.map { Self.value($0, of: space.totalFiles) }.max() ?? 0
    }

    private static func value(_ threshold: Threshold, of capacity: UInt64) -> UInt64 {
        UInt64(clamping: threshold.value(capacity: Int64(clamping: capacity)))
    }
}
