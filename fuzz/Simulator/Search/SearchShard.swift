/// The visited states of some of the clusters. Shards are filled in parallel.
struct SearchShard: Sendable {
    /// It does not depend on the machine, and so neither does the order of the search.
    static let count: Int = 16

    private struct Arrival {
        var context: SearchContext
        var origin: SearchOrigin
    }

    private struct Visits {
        /// Of earlier levels.
        var contexts: [SearchContext] = []
        /// Of the level that is being collected.
        var arrivals: [Arrival] = []
    }

    /// The states that are equally many steps from the start.
    struct Level {
        var states: [SearchState] = []
        /// For each cluster that no earlier level had, the position of one of its states.
        var firstVisits: [Int] = []
    }

    private let subsumes: Bool
    private(set) var clusters: Numbering<SearchCluster> = Numbering()
    /// The states that are kept. Passing states are not, nor those that a later one covers.
    private(set) var stateCount: Int = 0
    /// Since the last level was closed, with passing states.
    private(set) var arrivalCount: Int = 0
    private var visits: [Visits] = []
    private var clustersWithArrivals: [Int] = []
    private var oldClusterCount: Int = 0

    init(subsumes: Bool) { self.subsumes = subsumes }

    static func index(of cluster: SearchCluster) -> Int { Int(cluster.digest >> 24) % count }

    mutating func add(_ state: SearchState) {
        let cluster = Int(clusters.number(state.cluster))
        if cluster == visits.count { visits.append(Visits()) }
        let (new, subsumes) = (state.context, subsumes)
        guard !Self.has(&visits[cluster], where: { subsumes ? $0.covers(new) : $0 == new }) else {
            return
        }
        if visits[cluster].arrivals.isEmpty { clustersWithArrivals.append(cluster) }
        var change: Int = new.turn.isPassing ? 0 : 1
        visits[cluster].arrivals.removeAll { old in
            guard subsumes, new.covers(old.context) else { return false }
            if !old.context.turn.isPassing { change -= 1 }
            return true
        }
        visits[cluster].arrivals.append(Arrival(context: new, origin: state.origin))
        stateCount += change
        arrivalCount += 1
    }

    /// `inout` only saves counting references.
    @inline(__always)
    private static func has(_ visits: inout Visits, where holds: (SearchContext) -> Bool) -> Bool {
        visits.contexts.contains(where: holds) || visits.arrivals.contains { holds($0.context) }
    }

    /// Moves the states that have arrived since the last call into the level.
    mutating func close(into level: inout Level) {
        for cluster in clustersWithArrivals {
            if cluster >= oldClusterCount { level.firstVisits.append(level.states.count) }
            for arrival in visits[cluster].arrivals {
                level.states.append(
                    SearchState(
                        cluster: clusters.values[cluster], context: arrival.context,
                        origin: arrival.origin))
                if !arrival.context.turn.isPassing { keep(arrival.context, of: cluster) }
            }
            visits[cluster].arrivals = []
        }
        (clustersWithArrivals, oldClusterCount, arrivalCount) = ([], clusters.count, 0)
    }

    private mutating func keep(_ context: SearchContext, of cluster: Int) {
        let count: Int = visits[cluster].contexts.count
        if subsumes { visits[cluster].contexts.removeAll { context.covers($0) } }
        stateCount -= count - visits[cluster].contexts.count
        visits[cluster].contexts.append(context)
    }
}
