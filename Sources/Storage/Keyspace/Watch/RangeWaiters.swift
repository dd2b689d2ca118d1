/// Waiting watchers of ranges. A commit tests each distinct range once, however many watch it:
/// every node of a cluster watches the same few.
struct RangeWaiters {
    /// An array, because the simulator needs the same order in every process.
    private var lists: [(range: KeyRange, watchers: WaitingList)] = []
    private var positions: [KeyRange: Int] = [:]

    var isEmpty: Bool { lists.isEmpty }

    mutating func append(_ watch: KeyspaceWatch) {
        let range: KeyRange = watch.request.range
        let position: Int =
            lists.last?.range == range ? lists.count - 1 : positions[range] ?? lists.count
        if position == lists.count {
            positions[range] = position
            lists.append((range, WaitingList()))
        }
        lists[position].watchers.append(watch)
    }

    mutating func remove(_ progress: HubGuarded<KeyspaceWatch.Progress>, of range: KeyRange) {
        guard let position: Int = positions[range] else {
            preconditionFailure("no watcher waits for this range")
        }
        lists[position].watchers.remove(progress)
        dropIfEmpty(position)
    }

    /// Takes out the wanted watchers of the affected ranges.
    mutating func take(in isAffected: (KeyRange) -> Bool, _ isWanted: (KeyspaceWatch) -> Bool)
        -> [KeyspaceWatch]
    {
        var taken: [KeyspaceWatch] = []
        for position in lists.indices.reversed() where isAffected(lists[position].range) {
            taken += lists[position].watchers.take(isWanted)
            dropIfEmpty(position)
        }
        return taken
    }

    private mutating func dropIfEmpty(_ position: Int) {
        guard lists[position].watchers.isEmpty else { return }
        lists.swapAt(position, lists.count - 1)
        positions[lists.removeLast().range] = nil
        if position < lists.count { positions[lists[position].range] = position }
    }
}
