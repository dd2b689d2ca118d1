import Basics
import Glibc
import ReplicaCore

/// Gives a restored directory its cluster id before its first start, by running a
/// `RestoreAgreement` on the peer port. It blocks.
public enum RestoreMeeting {
    /// Members that are started together find each other sooner.
    private static let patienceMilliseconds: UInt64 = 2_000

    /// Returns whether the directory is ready to run, which it is not if `isStopped` came first.
    ///
    /// - Parameters:
    ///   - configuration: that of the replica. Its cluster id is not used.
    ///   - outnumbered: called once with the members that run another store, if the rest are no
    ///     majority. Unless it throws, the meeting goes on.
    ///   - agreed: gets the id while a crash would still repeat the meeting.
    public static func hold(
        _ configuration: ReplicaConfiguration, isStopped: () -> Bool,
        outnumbered: ([String]) throws -> Void, agreed: (UInt64) throws -> Void = { _ in }
    ) throws -> Bool {
        let directory = ReplicaDirectory(configuration.directory)
        let lock = try HeldDirectory(directory)
        defer { withExtendedLifetime(lock) {} }
        guard let restoreID: UInt64 = try directory.readIdentity()?.clusterID else {
            throw ReplicaFailure(.corrupt, "the restore into \(directory.path) was not finished")
        }
        guard let record: RestoreAgreement.Record = try directory.readRestoreRecord() else {
            try directory.endAgreement()
            return true
        }
        let members: [ReplicaMember] = try directory.restoredMembers().map { stored in
            var member: ReplicaMember =
                configuration.members.first { $0.name == stored.name } ?? stored
            member.id = stored.id
            return member
        }
        guard let own = members.first(where: { $0.name == configuration.name }) else {
            throw ReplicaFailure(nil, "\(configuration.name) is not a member of the cluster")
        }
        var configuration: ReplicaConfiguration = configuration
        configuration.clusterID = restoreID
        let published = Locked(record)
        let meeting = try PeerMeeting(configuration, as: own) { _ in
            published.withLock { $0 }.encoded()
        }
        defer { meeting.close() }
        var agreement = RestoreAgreement(
            restoreID: restoreID, own: own.id, members: members.map(\.id), record: record)
        let others: [ReplicaMember] = members.filter { $0.id != own.id }
        let start = MonotonicTime.now()
        var (hasTold, wasOutnumbered): (Bool, Bool) = (false, false)
        while !isStopped() {
            var answers: [UInt64: PeerStanding] = [:]
            for (member, answer) in zip(others, meeting.ask(others)) {
                answers[member.id] = try? answer.get()
            }
            agreement.step(answers, random: .random(in: 1 ... .max))
            let current: RestoreAgreement.Record = agreement.record
            if published.withLock({ $0 != current }) {
                try directory.store(current)
                published.withLock { $0 = current }
            }
            if let id: UInt64 = current.agreedID {
                try directory.reseed(clusterID: id, name: own.name)
                try agreed(id)
                try directory.endAgreement()
                return true
            }
            if agreement.isOutnumbered, !wasOutnumbered {
                wasOutnumbered = true
                try outnumbered(others.filter { agreement.foreign.contains($0.id) }.map(\.name))
            }
            let waited: UInt64 = MonotonicTime.now().milliseconds(since: start)
            if !hasTold, waited >= patienceMilliseconds {
                hasTold = true
                configuration.settings.notice(
                    "a restored cluster begins when a majority of its members have been restored"
                        + " from the same file and are started; it waits for them")
            }
            usleep(UInt32(min(500, 20 + waited / 10)) * 1_000)
        }
        return false
    }
}
