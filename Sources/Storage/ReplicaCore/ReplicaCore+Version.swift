import Basics
import Keyspace
import Raft

/// The cluster's version is raised once every member has announced that it supports a newer one.
/// Each replica stores it and tells the others: docs/internals/decisions/0023-cluster-version.md.
extension ReplicaCore {
    private static let saveRetryTicks: UInt64 = 100

    /// The newest version that all members are known to support, learners and absent ones included.
    private var supportedByAll: ClusterVersion {
        guard isStateKnown, raft?.membership == cluster.membership else { return .initial }
        var lowest: ClusterVersion = settings.newestVersion
        for member in cluster.members where member.id != memberID {
            if Mutant.isOn(.versionRaisedEarly), !environment.isUp(member.id) { continue }
            lowest = min(lowest, announcements.supportedVersion(of: member.id))
        }
        return lowest
    }

    /// Called whenever the keyspace or the stored version is another one.
    func chooseSnapshotFormat() {
        let hasOlderPeers: Bool = version.stored < .quickSnapshots
        keyspace.hasOlderPeers.withLock { $0 = hasOlderPeers }
    }

    /// Called on each tick.
    func watchVersion() {
        reportOlderMembers()
        guard version.known < settings.newestVersion, version.confirmation == .idle,
            raft?.leader != 0,
            !space.isAside,
            supportedByAll > version.known
        else { return }
        // This replica may have missed the entry that added an older member.
        let token: UInt64 = reads.ask([])
        version.confirmation = .asked(token: token)
        raft?.readIndex(token)
    }

    /// Called when the members here are those of a read index.
    func raiseVersion() { version.raise(to: supportedByAll) }

    /// Takes over a version that a replica of this cluster has stored.
    func learn(_ stored: ClusterVersion) throws(ReplicaFailure) {
        guard stored <= settings.newestVersion else {
            throw ReplicaFailure(
                .foreignDirectory,
                "the cluster's version is \(stored): start release \(stored) or later on"
                    + " \(settings.directory)")
        }
        version.raise(to: stored)
    }

    /// Whether the next round that may wait for the disk stores a version.
    var isVersionUnsaved: Bool { version.known > version.stored && ticks >= version.saveAtTick }

    func saveVersion() throws(ReplicaFailure) {
        do throws(ReplicaFailure) {
            try environment.store(version.known)
            version.stored = version.known
            chooseSnapshotFormat()
        } catch {
            // A full disk must not end the replica.
            guard error.fatalExit == nil else { throw error }
            if version.saveAtTick == 0 {
                settings.notice("cannot store the cluster's version yet: \(error)")
            }
            version.saveAtTick = ticks + Self.saveRetryTicks
        }
    }

    /// Whether a member may have a snapshot. A new one takes no entry without it, so one that is
    /// too old reads nothing and never votes.
    func isAdmitted(_ member: UInt64) -> Bool {
        cluster.membership.isVoter(member)
            || announcements.supportedVersion(of: member) >= version.known
    }

    private func reportOlderMembers() {
        let needed: ClusterVersion = max(version.known, .oldestPeer)
        for peer in announcements.overdue(atTick: ticks, for: version.known)
        where cluster.member(peer) != nil && environment.isUp(peer) {
            let refusal: String = isAdmitted(peer) ? "" : ", and gets no data"
            settings.notice(
                "\(name(of: peer)) is too old for this cluster\(refusal):"
                    + " upgrade it to release \(needed) or later")
        }
    }
}
