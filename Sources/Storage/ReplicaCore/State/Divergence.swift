/// A replica whose state is not what most replicas have at the same entry.
///
/// Nothing of it is shown from the moment that this is known, across restarts (the directory has a
/// note), until the leader's snapshot has taken the place of the state. The log is as good as it
/// was: the replica goes on to vote and to acknowledge. Its own snapshot files may be of the wrong
/// state; they go with it.
struct Divergence {
    /// Other members whose state is the majority's: one of them has to lead.
    var heirs: [UInt64] = []
    var heirsTried = 0

    func check(memberID: UInt64, _ leases: LeaseState) throws(BrokenInvariant) {
        try require(!heirs.contains(memberID), "a divergent leader hands over to another member")
        try require(!leases.isActive, "a divergent replica times no leases")
    }
}
