package import Basics
package import Objects

/// A node's memory and its one disk, with the images, static pods and tokens on it.
///
/// An image's tag is its size in MiB, and its name is its id.
package final class SimulatedMachine {
    /// Of the memory, and of the disk.
    package static let capacityBytes: Int64 = 1_000 << 20
    /// What the disk's budget keeps from pulls.
    package static let floorBytes: Int64 = 70 << 20

    /// When each was last used.
    package var images: [String: WallTime] = [:]
    /// What pods use while they run, and what they have written to the disk, by their uids.
    package var memoryBytes: [String: Int64] = [:]
    package var scratchBytes: [String: Int64] = [:]
    package var staticPods: [Object] = []
    /// The server's time in the token that each pod has in its volume, by the pod's uid.
    package internal(set) var tokens: [String: WallTime] = [:]
    /// Nil while no server answers.
    package var serverTime: () -> WallTime? = { nil }
    /// Asked for each piece of a pull. A pull that has stalled never goes on.
    package var stalls: () -> Bool = { false }
    /// What each pull has fetched so far, by its ticket.
    var downloads: [Int: Int64] = [:]

    package var freeBytes: Int64 {
        let used: [Int64] = images.keys.map(Self.bytes) + downloads.values + scratchBytes.values
        return max(0, used.reduce(Self.capacityBytes, -))
    }

    /// Zero unless the tag is a number.
    package static func bytes(of image: String) -> Int64 {
        Int64(image.split(separator: ":").last.flatMap { UInt16($0) } ?? 0) << 20
    }
}
