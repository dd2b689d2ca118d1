public import Basics
import Disks

/// A resource of which the node can run short, in the order in which shortages are handled.
public enum PressureSignal: String, Sendable, CaseIterable {
    case memory = "memory.available"
    case nodeBytes = "nodefs.available"
    case nodeInodes = "nodefs.inodesFree"
    case imageBytes = "imagefs.available"
    case imageInodes = "imagefs.inodesFree"
    case processIDs = "pid.available"

    public var isDisk: Bool { self != .memory && self != .processIDs }

    public var isOfImages: Bool { self == .imageBytes || self == .imageInodes }

    var condition: String {
        if isDisk { return "DiskPressure" }
        return self == .memory ? "MemoryPressure" : "PIDPressure"
    }

    var resource: String {
        switch self {
        case .memory: "memory"
        case .nodeBytes, .imageBytes: "ephemeral-storage"
        case .nodeInodes, .imageInodes: "inodes"
        case .processIDs: "pids"
        }
    }

    func supply(of node: NodeUsage) -> Supply {
        switch self {
        case .memory: node.memory
        case .nodeBytes: node.fileSystem.bytes
        case .nodeInodes: node.fileSystem.inodes
        case .imageBytes: node.imageFileSystem.bytes
        case .imageInodes: node.imageFileSystem.inodes
        case .processIDs: node.processIDs
        }
    }
}

extension Threshold {
    func value(for supply: Supply) -> Int64 { value(capacity: supply.capacity) }

    func isCrossed(by supply: Supply) -> Bool {
        supply.capacity > 0 && supply.available < value(for: supply)
    }
}

/// A reason to evict a pod now.
public struct Shortage: Sendable {
    public let signal: PressureSignal
    /// A hard threshold cuts the pod's grace period short.
    public let isHard: Bool
    let threshold: Int64
    let available: Int64

    public var message: String {
        "The node is low on \(signal.resource): \(signal.rawValue) is \(available), "
            + "below the threshold of \(threshold)"
    }
}

/// Compares samples of the node with the eviction thresholds. Pure.
public struct PressureMonitor: Sendable {
    private let settings: NodeSettings
    private var softSince: [PressureSignal: MonotonicTime] = [:]
    /// By condition. It stays true for the transition period, so that it does not flap.
    private var lastCrossed: [String: MonotonicTime] = [:]

    public init(_ settings: NodeSettings) { self.settings = settings }

    /// The Node's pressure conditions that are true.
    public var conditions: Set<String> { Set(lastCrossed.keys) }

    public mutating func observe(_ node: NodeUsage, now: MonotonicTime) -> Shortage? {
        let transition: UInt64 = settings.transitionMilliseconds
        lastCrossed = lastCrossed.filter { now.milliseconds(since: $0.value) < transition }
        var due: [Shortage] = []
        for signal in PressureSignal.allCases {
            let supply: Supply = signal.supply(of: node)
            func shortage(_ threshold: Threshold?, isHard: Bool) -> Shortage? {
                guard let threshold, threshold.isCrossed(by: supply) else { return nil }
                return Shortage(
                    signal: signal, isHard: isHard, threshold: threshold.value(for: supply),
                    available: supply.available)
            }
            var limit: Threshold? = settings.hardThresholds[signal]
            // On a small disk, the default would let scratch data stop the store.
            if signal == .nodeBytes, limit == .diskBytes {
                limit = Threshold(
                    amount: max(Threshold.diskBytes.value(for: supply), node.storeReserve))
            }
            let hard: Shortage? = shortage(limit, isHard: true)
            let soft: Shortage? = shortage(settings.softThresholds[signal], isHard: false)
            let since: MonotonicTime = softSince[signal] ?? now
            softSince[signal] = soft == nil ? nil : since
            if hard != nil || soft != nil { lastCrossed[signal.condition] = now }
            if let hard { due.append(hard) }
            if let soft, now.milliseconds(since: since) >= settings.softMilliseconds[signal] ?? 0 {
                due.append(soft)
            }
        }
        return due.first(where: \.isHard) ?? due.first
    }
}
