import Basics
package import Documents
package import Store

/// Decides how much history to compact. Age is the server's running time, so neither a clock that
/// jumps nor a long shutdown discards history.
package struct HistoryRetention: Sendable {
    private let periodMilliseconds: Int64
    /// The store's revision at earlier times, oldest first.
    private var checkpoints: [(ageMilliseconds: Int64, revision: Int64)] = []

    /// Without a usable `saved` state, the period starts now.
    package init(seconds: UInt64, saved: JSON? = nil) {
        periodMilliseconds = Int64(clamping: seconds).saturatingMultiply(1000)
        guard let saved, saved["format"] == 1 else { return }
        for entry in saved["checkpoints"]?.elements ?? [] {
            if let age: Int64 = entry[0]?.intValue, let revision: Int64 = entry[1]?.intValue {
                checkpoints.append((age, revision))
            }
        }
    }

    package var saved: JSON {
        let entries: [JSON] = checkpoints.map {
            .array([.integer($0.ageMilliseconds), .integer($0.revision)])
        }
        return ["format": 1, "checkpoints": .array(entries)]
    }

    /// The time between calls of `advance`.
    package var tickMilliseconds: Int64 { min(periodMilliseconds / 10, 10_000) }

    /// Returns the revision to compact to, if any.
    package mutating func advance(byMilliseconds elapsed: Int64, _ status: StoreStatus) -> Int64? {
        // The store went back to an earlier state, whose revisions will be used again.
        checkpoints.removeAll { $0.revision > status.revision }
        checkpoints = checkpoints.map { ($0.ageMilliseconds.saturatingAdd(elapsed), $0.revision) }
        if checkpoints.last?.ageMilliseconds ?? .max >= periodMilliseconds / 288 {
            checkpoints.append((0, status.revision))
        }
        var target: Int64 = 0
        if let due = checkpoints.lastIndex(where: { $0.ageMilliseconds >= periodMilliseconds }) {
            target = checkpoints[due].revision
            checkpoints.removeFirst(due)
        }
        return target > status.compactRevision ? target : nil
    }
}
