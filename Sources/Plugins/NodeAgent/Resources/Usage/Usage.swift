public import Basics
public import Objects

/// The CPU and memory of a container, a pod or the node.
public struct ComputeUsage: Sendable, Hashable {
    public var cpuNanoseconds: Int64 = 0
    /// The recent rate, which `CPUHistory` derives.
    public var nanoCores: Int64 = 0
    public var periods: Int64 = 0
    public var throttledPeriods: Int64 = 0
    public var throttledNanoseconds: Int64 = 0
    public var memoryBytes: Int64 = 0
    /// Memory without the page cache that the kernel can drop cheaply.
    public var workingSetBytes: Int64 = 0
    public var rssBytes: Int64 = 0
    public var cacheBytes: Int64 = 0
    /// Nil if it is not measured.
    public var swapBytes: Int64?
    public var pageFaults: Int64 = 0
    public var majorPageFaults: Int64 = 0
    public var threads: Int64 = 0

    public init() {}

    static func + (left: ComputeUsage, right: ComputeUsage) -> ComputeUsage {
        let fields: [WritableKeyPath<ComputeUsage, Int64>] = [
            \.cpuNanoseconds, \.nanoCores, \.periods, \.throttledPeriods, \.throttledNanoseconds,
            \.memoryBytes, \.workingSetBytes, \.rssBytes, \.cacheBytes, \.pageFaults,
            \.majorPageFaults, \.threads,
        ]
        var sum: ComputeUsage = left
        for field in fields {
            sum[keyPath: field] = left[keyPath: field].saturatingAdd(right[keyPath: field])
        }
        if let swap: Int64 = right.swapBytes {
            sum.swapBytes = swap.saturatingAdd(left.swapBytes ?? 0)
        }
        return sum
    }
}

/// What a directory tree occupies.
public struct DiskUsage: Sendable, Hashable {
    public var bytes: Int64
    public var inodes: Int64

    public init(bytes: Int64 = 0, inodes: Int64 = 0) {
        self.bytes = bytes
        self.inodes = inodes
    }

    public static func + (left: DiskUsage, right: DiskUsage) -> DiskUsage {
        DiskUsage(
            bytes: left.bytes.saturatingAdd(right.bytes),
            inodes: left.inodes.saturatingAdd(right.inodes))
    }
}

/// How much of a resource exists, and how much is left. A capacity of 0 means unknown.
public struct Supply: Sendable, Hashable {
    public var capacity: Int64
    public var available: Int64

    public init(capacity: Int64 = 0, available: Int64 = 0) {
        self.capacity = capacity
        self.available = available
    }
}

public struct FileSystemUsage: Sendable {
    public var bytes: Supply = Supply()
    public var inodes: Supply = Supply()
    public var used: DiskUsage = DiskUsage()

    public init() {}
}

public struct InterfaceUsage: Sendable {
    struct Direction: Sendable {
        var bytes: Int64
        var packets: Int64
        var errors: Int64
        var dropped: Int64
    }

    var name: String
    var received: Direction
    var sent: Direction
}

public struct ContainerUsage: Sendable {
    public let id: String
    public let name: String
    public let image: String
    public let startedAt: WallTime
    public var compute: ComputeUsage = ComputeUsage()
    public var writableLayer: DiskUsage = DiskUsage()
    public var logs: DiskUsage = DiskUsage()
    public var diskTraffic: [DiskTraffic] = []

    public init(id: String, name: String, image: String, startedAt: WallTime) {
        self.id = id
        self.name = name
        self.image = image
        self.startedAt = startedAt
    }
}

public struct VolumeUsage: Sendable {
    public let name: String
    /// The PersistentVolumeClaim, if the volume is one.
    public var claim: String?
    /// Whether it counts as the pod's ephemeral storage.
    public var isEphemeral: Bool = true
    public var used: DiskUsage
    public var fileSystem: FileSystemUsage = FileSystemUsage()

    public init(name: String, used: DiskUsage) {
        self.name = name
        self.used = used
    }
}

public struct PodUsage: Sendable {
    public let pod: Object
    /// The running containers.
    public var containers: [ContainerUsage] = []
    public var volumes: [VolumeUsage] = []
    public var interfaces: [InterfaceUsage] = []

    public init(_ pod: Object) { self.pod = pod }

    var compute: ComputeUsage { containers.reduce(ComputeUsage()) { $0 + $1.compute } }

    var ephemeralStorage: DiskUsage {
        var sum = DiskUsage()
        for container in containers { sum = sum + container.writableLayer + container.logs }
        for volume in volumes where volume.isEphemeral { sum = sum + volume.used }
        return sum
    }
}

/// One sample of the node and its pods.
public struct NodeUsage: Sendable {
    public let name: String
    public let time: WallTime
    public var bootTime: WallTime = WallTime(seconds: 0)
    public var processors: Int64 = 0
    /// The interval over which CPU rates are averaged.
    public var windowMilliseconds: UInt64 = 0
    public var compute: ComputeUsage = ComputeUsage()
    public var memory: Supply = Supply()
    public var processIDs: Supply = Supply()
    public var fileSystem: FileSystemUsage = FileSystemUsage()
    public var imageFileSystem: FileSystemUsage = FileSystemUsage()
    public var interfaces: [InterfaceUsage] = []
    var diskTraffic: [DiskTraffic] = []
    public var pods: [PodUsage] = []
    /// The free bytes below which a replica on `fileSystem` is about to raise its alarm; 0 without
    /// a replica.
    public var storeReserve: Int64 = 0

    /// Whether the runtime may be unable to write its own records.
    public var hasFullDisk: Bool {
        func isBelow(_ supply: Supply, _ least: Int64) -> Bool {
            supply.available < min(least, supply.capacity / 100)
        }
        let disks: [FileSystemUsage] = [fileSystem, imageFileSystem]
        return disks.contains { isBelow($0.bytes, 16 << 20) || isBelow($0.inodes, 100) }
    }

    public init(name: String, time: WallTime) {
        self.name = name
        self.time = time
    }
}
