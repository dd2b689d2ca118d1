import AgentCore
import Disks
import Host
import Logging
import PodRuntime
import Resources

/// Applies the host's `DiskBudget` to the file systems of a node's files, images and volumes.
struct DiskWatcher {
    private let configuration: NodeAgent.Configuration
    private let runtime: any ContainerRuntime
    private let sampler: UsageSampler
    private var saved: NodeDisks?

    init(
        _ configuration: NodeAgent.Configuration, _ runtime: any ContainerRuntime,
        _ sampler: UsageSampler
    ) {
        self.configuration = configuration
        self.runtime = runtime
        self.sampler = sampler
    }

    private var disks: NodeDisks {
        configuration.settings.disks(
            directory: runtime.host.directory, imageDirectory: runtime.imageDirectory)
    }

    /// Tells the host's other processes of this node's thresholds, unless they know them already.
    mutating func saveThresholds() async {
        let disks: NodeDisks = disks
        guard disks != saved else { return }
        do {
            try await runtime.host.blocking { try Self.visible(disks).save() }
            saved = disks
        } catch {
            configuration.log.warning("cannot save the eviction thresholds: \(error)")
        }
    }

    /// If the budget cannot be read, the reading has the plain free space: memory may be short.
    func read() async throws -> NodeReading {
        let plain = NodeReading(node: try await sampler.supplies())
        do {
            return try await runtime.host.blocking { [disks] in
                try Self.complete(plain, Self.visible(disks))
            }
        } catch {
            configuration.log.warning("cannot read the disks' budget: \(error)")
            return plain
        }
    }

    /// A runtime may name a folder of images that only it can see. No threshold applies to that.
    private static func visible(_ disks: NodeDisks) -> NodeDisks {
        guard FileSystemUsage(at: disks.imageDirectory).bytes.capacity == 0 else { return disks }
        var disks: NodeDisks = disks
        disks.imageDirectory = disks.directory
        disks.images = NodeDisks.Thresholds(bytes: [], files: [])
        return disks
    }

    private static func complete(_ plain: NodeReading, _ disks: NodeDisks) throws -> NodeReading {
        var reading: NodeReading = plain
        let host = HostDisks(directory: Files.folder(of: disks.directory))
        reading.node.fileSystem.bytes.available = Int64(
            clamping: try host.freeBytesForNode(at: disks.directory))
        reading.node.imageFileSystem.bytes.available = Int64(
            clamping: try host.freeBytesForNode(at: disks.imageDirectory))
        let budget: DiskBudget = try host.budget(at: disks.directory, nodes: [disks])
        if budget.holdsReplica {
            let reserve: UInt64 = SpaceLimits(totalBytes: budget.space.totalBytes).reserve
            reading.node.storeReserve = Int64(clamping: reserve + reserve / 4)
        }
        reading.holdsImages = try HostDisks.isShared(disks.directory, disks.imageDirectory)
        guard try Files.isPresent(disks.volumeDirectory) else { return reading }
        var volumes: DiskBudget = try host.budget(at: disks.volumeDirectory, nodes: [disks])
        volumes.space.freeBytes = try host.freeBytesForNode(at: disks.volumeDirectory)
        if volumes.isShort { reading.shortVolumeDirectory = disks.volumeDirectory }
        reading.holdsVolumes = try HostDisks.isShared(disks.directory, disks.volumeDirectory)
        return reading
    }
}
