public import Basics
import Disks

/// Chooses unused images to remove from a filling disk. Pure.
public struct ImageCollection: Sendable {
    public struct Candidate: Sendable {
        let id: String
        let bytes: Int64
        let lastUsed: WallTime

        public init(id: String, bytes: Int64, lastUsed: WallTime) {
            self.id = id
            self.bytes = bytes
            self.lastUsed = lastUsed
        }
    }

    private let bytesWanted: Int64
    private let ageMicroseconds: Int64

    /// Nil if there is enough space. Under disk pressure, every unused image goes.
    public init?(_ settings: NodeSettings, disk: Supply, isUnderPressure: Bool) {
        guard isUnderPressure || settings.imageCollectionStart.isCrossed(by: disk) else {
            return nil
        }
        let goal: Int64 = isUnderPressure ? .max : settings.imageCollectionEnd.value(for: disk)
        bytesWanted = goal.saturatingSubtract(disk.available)
        ageMicroseconds = Int64(settings.imageAgeMilliseconds) * 1_000
    }

    /// The least recently used first, until enough space would be free.
    public func choose(from unused: [Candidate], now: WallTime) -> [String] {
        var left: Int64 = bytesWanted
        var chosen: [String] = []
        for image in unused.sorted(by: { $0.lastUsed < $1.lastUsed }) {
            let age: Int64 = now.microseconds.saturatingSubtract(image.lastUsed.microseconds)
            guard left > 0, age >= ageMicroseconds else { break }
            chosen.append(image.id)
            left = left.saturatingSubtract(image.bytes)
        }
        return chosen
    }
}
