package import Basics
package import Diagnosis

/// When a finding began, as far as the history tells.
package struct Onset: Sendable {
    /// How long a change may take to show, through rollouts, probes and timeouts.
    static let lagSeconds: Int64 = 120

    /// It has failed since this time, and perhaps for longer.
    let failing: WallTime
    /// When its pods last worked, and the revision at which the newest of them was created.
    package var worked: (time: WallTime, started: Int64)?

    package init(failing: WallTime) { self.failing = failing }

    var time: WallTime { worked?.time ?? failing }

    /// The changes of this period came just before the failure. Statuses have whole seconds.
    var period: ClosedRange<WallTime> {
        let end = min(failing, time.adding(seconds: Self.lagSeconds))
        return time.adding(seconds: -Self.lagSeconds)...max(end, time).adding(seconds: 2)
    }
}

/// A change that may have caused a finding.
package struct Candidate: Sendable {
    package static let shownMax: Int = 10
    /// So many places are kept for changes with no known link to the finding.
    private static let remoteShare: Int = 3
    /// So many are kept for the object and what it uses, however busy its neighbours are.
    private static let usedShare: Int = 3

    enum Standing: Comparable { case timely, untimely, remote }

    /// From the action's number to its last write; for an image, when a container first had it.
    package let revisions: ClosedRange<Int64>
    let time: WallTime
    /// The nearest of the objects that it wrote.
    let object: ObjectID
    package let relation: Relation
    /// It only created objects that restrict nothing, which seldom breaks others.
    package var isAddition: Bool = false
    package var isByProgram: Bool = false
    var image: ImageChange?

    package init(
        _ revisions: ClosedRange<Int64>, at time: WallTime, _ object: ObjectID, _ relation: Relation
    ) {
        (self.revisions, self.time) = (revisions, time)
        (self.object, self.relation) = (object, relation)
    }

    /// Nil if it is no candidate. A running program may not notice a change for hours, so only a
    /// pod that has started after a change, and has worked, clears it.
    func standing(_ onset: Onset) -> Standing? {
        // A new pod is unready from its creation, which is before its container has an image.
        let isTimely =
            image == nil
            ? onset.period.contains(time) && !isAddition : time >= onset.period.lowerBound
        let isCleared = revisions.upperBound < onset.worked?.started ?? 0
        switch relation {
        case .elsewhere: return isTimely && !isCleared ? .remote : nil
        case .unused: return time >= onset.period.lowerBound && !isCleared ? .remote : nil
        default:
            // The change may not have taken effect yet when that pod started.
            if isCleared { return isTimely ? .untimely : nil }
            return isTimely ? .timely : .untimely
        }
    }

    /// At most `shownMax`, nearest first, and the number of all candidates. The changes just before
    /// the failure lead, by their relation. The others follow by their distance in time. A
    /// program's writes to one object count once.
    package static func nearest(_ all: [Candidate], to onset: Onset)
        -> (shown: [Candidate], count: Int)
    {
        typealias Rank = (standing: Standing, relation: Relation, gap: UInt64, order: Int64)
        var seen: Set<ObjectID> = []
        let ranked = all.compactMap { one -> (rank: Rank, candidate: Candidate)? in
            guard let standing = one.standing(onset) else { return nil }
            let gap = (one.time.seconds - onset.time.seconds).magnitude
            let relation = standing == .untimely ? .itself : one.relation
            return ((standing, relation, gap, -one.revisions.lowerBound), one)
        }
        .sorted { $0.rank < $1.rank }
        .filter { !$0.candidate.isByProgram || seen.insert($0.candidate.object).inserted }
        let remote = ranked.filter { $0.rank.standing == .remote }.prefix(remoteShare)
        var near = ranked.filter { $0.rank.standing != .remote }
        let kept = near.indices.filter { near[$0].candidate.relation <= .backend }.prefix(usedShare)
        let others = near.indices.filter { !kept.contains($0) }
        near = (kept + others.prefix(shownMax - remote.count - kept.count)).sorted().map {
            near[$0]
        }
        return ((near + remote).map(\.candidate), ranked.count)
    }
}
