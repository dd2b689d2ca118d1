import Keyspace
import Raft

/// Members tell each other what they can do and what they are busy with. What a member said counts
/// until it says something else or connects anew.
extension ReplicaCore {
    var ownAnnouncement: Announcement {
        var own: Announcement = [.readsInitialFormats, .takesOrigins]
        if canLead { own.insert(.canLead) }
        if freePages.isWanted { own.insert(.wantsToDefragment) }
        if freePages.isRunning { own.insert(.isDefragmenting) }
        if !keyspace.isWatched { own.insert(.isUnwatched) }
        own.priority = settings.leaderPriority
        own.clusterVersion = version.stored
        own.newestVersion = settings.newestVersion
        return own
    }

    func announce(to peer: UInt64) {
        guard memberID != 0 else { return }
        environment.send([ownAnnouncement.answer], to: peer)
    }

    /// A member that has not said otherwise may have watchers. Called on each tick.
    func noteWatchedPeers() {
        guard !isAlone else { return }
        let watched: [UInt64] = cluster.members.compactMap { member in
            announcements.heard[member.id]?.contains(.isUnwatched) == true ? nil : member.id
        }
        raft?.setWatched(watched)
    }

    /// Called on each tick.
    func announceIfDue() {
        let own: Announcement = ownAnnouncement
        // A new member gets no snapshot until it has been heard.
        let interval: UInt64 = raft?.isBlank == true ? electionTicks : Announcements.repeatTicks
        guard own != announcements.told || ticks % interval == 0 else { return }
        announcements.told = own
        announcements.keep { cluster.member($0) != nil || environment.isUp($0) }
        for peer in cluster.members + peers.remotes where peer.id != memberID {
            announce(to: peer.id)
        }
    }
}
