/// When the schedule takes a backup again because volumes were missing, as they are when a server
/// starts before its agents.
package struct BackupRetry: Sendable {
    private static let firstWait: Duration = .seconds(15)

    private var missing: Set<VolumePlace> = []
    /// The retries that have left the same volumes missing.
    private var count: Int = 0

    package init() {}

    /// The nodes of which one must be Ready for a retry to be due; none while it is too early.
    /// The wait doubles with each retry that gains nothing.
    package mutating func awaitedNodes(of newest: BackupContents, age: Duration) -> Set<String> {
        let now = Set(newest.shortfalls.filter { $0.outcome.state == .missing }.compactMap(\.place))
        if now != missing { (missing, count) = (now, 0) }
        return age < Self.firstWait * (1 << min(count, 20)) ? [] : Set(missing.map(\.node))
    }

    package mutating func noteRetry() { count += 1 }
}
