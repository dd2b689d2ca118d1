import Basics

/// When the next comparison of hashes is due, and what came of the last ones.
struct HashChecks {
    var comparison = HashComparison()
    /// The state's hash at the last check that this leader asked for.
    var lastAsked: UInt64?
    var nextAsk = MonotonicTime(nanoseconds: 0)
    /// A change of the alarm is on its way.
    let isAlarmAsked = Locked(false)

    func check(applied: UInt64) throws(BrokenInvariant) {
        try require(comparison.agreedIndex <= applied, "hashes are compared at applied entries")
    }
}
