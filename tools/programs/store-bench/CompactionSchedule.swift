/// kube-apiserver's rule for compactions: at the end of each interval, compact to the revision at
/// which the interval before it ended.
///
/// An interval is a number of writes and not a time, so that a fast store and a slow one hold the
/// same history. Each write must move the revision by one.
struct CompactionSchedule {
    private let intervalWrites: Int
    private let startRevision: Int64
    /// How many events of each interval have arrived.
    private var events: [Int] = []
    private var compactions: Int = 0

    init(intervalWrites: Int, startRevision: Int64) {
        precondition(intervalWrites > 0)
        (self.intervalWrites, self.startRevision) = (intervalWrites, startRevision)
    }

    mutating func sawEvent(of revision: Int64) {
        guard revision > startRevision else { return }
        let interval: Int = Int(revision - startRevision - 1) / intervalWrites
        while events.count <= interval { events.append(0) }
        events[interval] += 1
    }

    /// The revision to compact to, if a compaction is due. It waits for the events of the revisions
    /// that it removes, as an API server's watches are minutes ahead of its compactions.
    mutating func takeDue(afterWrites writes: Int) -> Int64? {
        guard writes / intervalWrites >= compactions + 2, compactions < events.count,
            events[compactions] == intervalWrites
        else { return nil }
        compactions += 1
        return startRevision + Int64(compactions * intervalWrites)
    }
}
