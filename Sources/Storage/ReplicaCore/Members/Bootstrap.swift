/// Whether a member with an empty directory is there at the beginning of its cluster, or has lost
/// what it promised in it: what it makes of what the others say.
///
/// A new cluster begins when all of its members are there: each one waits until it has heard from
/// every other one, since its own start, that that one has promised nothing either. For a promise
/// counts only where a majority made it. Of those at least one still knows as long as a majority
/// has not lost its directories, and it is among those that have to be heard. A majority of empty
/// members proves nothing: of three, one that never was there and one that lost everything could
/// begin again while the third, which has it all, is down.
public struct Bootstrap: Sendable {
    public enum Outcome: Sendable, Hashable {
        /// The cluster is new: this member takes up the id that it has in it.
        case begins
        /// There is a cluster. This member waits until it is taken in.
        case belongs(clusterID: UInt64)
    }

    private let clusterID: UInt64
    /// Those that have not said yet that they are new, too.
    public private(set) var missing: [ReplicaMember]
    /// Somebody is about to begin another cluster.
    public private(set) var isAtOdds = false

    /// - Parameter clusterID: 0 for a member of a cluster that exists: it never begins one, and
    ///   asks which it is.
    public init(clusterID: UInt64, name: String, members: [ReplicaMember]) {
        self.clusterID = clusterID
        missing = members.filter { $0.name != name }
    }

    /// Another member said this of itself. Answers nil until something follows.
    public mutating func heard(_ standing: PeerStanding) -> Outcome? {
        switch standing.phase {
        case .member:
            return .belongs(clusterID: standing.clusterID)
        case .new where clusterID != 0 && standing.clusterID == clusterID:
            missing.removeAll { $0.id == standing.memberID }
            return missing.isEmpty ? .begins : nil
        case .new:
            isAtOdds = isAtOdds || clusterID != 0 && standing.clusterID != 0
            return nil
        case .waiting:
            return nil
        }
    }
}
