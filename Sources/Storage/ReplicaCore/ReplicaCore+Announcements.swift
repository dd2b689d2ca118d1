/// Members tell each other what they can do and what they are busy with. Nothing of it is stored,
/// and what a member said counts until it says something else or connects anew.
extension ReplicaCore {
    /// Announcements are repeated, because a broken connection may lose one.
    private static let repeatTicks: UInt64 = 100

    var ownAnnouncement: Announcement {
        var own: Announcement = .readsOrigins
        if doAllReadOrigins { own.insert(.takesOrigins) }
        if canLead { own.insert(.canLead) }
        if freePages.isWanted { own.insert(.wantsToDefragment) }
        if freePages.isRunning { own.insert(.isDefragmenting) }
        own.priority = settings.leaderPriority
        return own
    }

    var doAllReadOrigins: Bool {
        cluster.members.allSatisfy { member in
            member.id == memberID || heard[member.id]?.contains(.readsOrigins) == true
        }
    }

    func announce(to peer: UInt64) {
        guard memberID != 0 else { return }
        environment.send([ownAnnouncement.answer], to: peer)
    }

    /// Called on each tick.
    func announceIfDue() {
        let own: Announcement = ownAnnouncement
        guard own != told || ticks % Self.repeatTicks == 0 else { return }
        told = own
        heard = heard.filter { cluster.member($0.key) != nil || environment.isUp($0.key) }
        for member in cluster.members where member.id != memberID { announce(to: member.id) }
    }
}
