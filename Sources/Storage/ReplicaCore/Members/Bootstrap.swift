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

    private let bringsData: Bool

    /// - Parameters:
    ///   - clusterID: 0 for a member of a cluster that exists: it never begins one, and asks which
    ///     it is.
    ///   - bringsData: all members begin with the same data, of which `clusterID` is a digest.
    public init(clusterID: UInt64, name: String, members: [ReplicaMember], bringsData: Bool = false)
    {
        self.bringsData = bringsData
        self.clusterID = clusterID
        missing = members.filter { $0.name != name }
    }

    /// Whether two digests of data differ at most in the 24 bits that stand for the users.
    public static func haveSameKeys(_ one: UInt64, _ other: UInt64) -> Bool {
        one >> 24 == other >> 24
    }

    /// Another member said this of itself. Answers nil until something follows.
    public mutating func heard(_ standing: PeerStanding) -> Outcome? {
        switch standing.phase {
        case .member where bringsData && !missing.contains(where: { $0.id == standing.memberID }):
            // It was heard as new, and has merely begun first. This member is needed for a quorum.
            return nil
        case .member:
            return .belongs(clusterID: standing.clusterID)
        case .new where clusterID != 0 && standing.clusterID == clusterID:
            missing.removeAll { $0.id == standing.memberID }
            return missing.isEmpty ? .begins : nil
        case .new where bringsData && Self.haveSameKeys(standing.clusterID, clusterID):
            // One of the two takes over the users that the first member offers, and asks again.
            return nil
        case .new:
            isAtOdds = isAtOdds || clusterID != 0 && standing.clusterID != 0
            return nil
        case .waiting:
            return nil
        }
    }
}
