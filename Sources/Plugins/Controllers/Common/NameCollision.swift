import Basics
import Objects

/// Paces a workload whose ReplicaSet or revision never comes out as it was asked for, as when a
/// webhook changes its template. Each further attempt leaves another object behind.
enum NameCollision {
    private static let freeCount: Int64 = 3
    private static let delaySecondsMax: Int64 = 3600

    /// When to try another name, given the object that has the wanted one.
    static func retryTime(after holder: Object, collisions: Int64) -> WallTime {
        guard collisions >= freeCount, let created: WallTime = holder.creationTimestamp else {
            return WallTime(seconds: 0)
        }
        return created.adding(seconds: min(1 << min(collisions - freeCount, 12), delaySecondsMax))
    }
}
