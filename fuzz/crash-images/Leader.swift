import Basics
import Keyspace
import Raft
import ReplicaCore

/// Leads a cluster in which the recorded replica is a learner that began with an empty directory.
/// Where its log does not reach back to what the learner has, it sends its state, as snapshots go
/// between replicas; so it does with a learner whose state is wrong, whose log then stays. What the
/// learner said that it has is acknowledged.
///
/// Entry n of the log is write n, and all are of one term.
final class Leader: Writer {
    private static let term: UInt64 = 1
    private static let learner = ReplicaMember(id: 1, name: "replica-1", peerHost: "", peerPort: 0)
    private static let own = ReplicaMember(id: 2, name: "replica-2", peerHost: "", peerPort: 0)
    /// Entries that a learner takes in before its state is put right.
    private static let entriesAhead = 4

    private let commands: [Command]
    private var random: SeededRandom
    private let directory: ReplicaDirectory
    private let keyspace: Keyspace
    /// What the recorded learner had acknowledged, each time that its state turned out to be wrong.
    private(set) var wrongStates: [Int] = []

    init(_ commands: [Command], in path: String, seed: UInt64) throws(ReplicaFailure) {
        self.commands = commands
        random = SeededRandom(seed: seed)
        directory = ReplicaDirectory(path)
        try directory.prepare()
        try FileSystem.makeDirectory(directory.keyspace)
        let members = ClusterMembers(
            membership: Membership(voters: [Self.own.id], learners: [Self.learner.id]),
            members: [Self.learner, Self.own])
        do throws(KeyspaceError) {
            keyspace = try Keyspace.open(directory: directory.keyspace)
            try keyspace.setMeta(Keyspace.membershipName, members.encoded())
        } catch {
            throw ReplicaFailure(error)
        }
    }

    var scene: String { "a learner" }

    func settings(in directory: String, acknowledged: Int) -> ReplicaSettings {
        ReplicaSettings(
            directory: directory, clusterID: RecordedReplica.clusterID, name: Self.learner.name,
            members: [Self.learner, Self.own], seed: 1)
    }

    /// Until the replica has applied what it acknowledged, of which it is sent nothing again; one
    /// that acknowledged nothing joins, however far it came with that before.
    func resume(_ replica: RecordedReplica, acknowledged: Int) throws(ReplicaFailure) {
        if acknowledged > 0 {
            try append(after: acknowledged, through: acknowledged, to: replica)
            if replica.isWrong { try mend(replica) }
            return
        }
        let invitation = Invitation(memberID: Self.learner.id, token: replica.joinToken)
        try replica.round([.invited(by: Self.own, invitation)])
        try resendState(of: 1, to: replica)
    }

    /// The state that it is sent is one that its log has entries behind, which it acknowledged.
    private func mend(_ replica: RecordedReplica) throws(ReplicaFailure) {
        let known = Int(replica.acknowledgedIndex)
        // Once it goes on behind the right state, no power cut may bring the note back.
        guard wrongStates.contains(where: { $0 <= known && known <= $0 + Self.entriesAhead }) else {
            throw ReplicaFailure(nil, "it takes a state for wrong that was put right before")
        }
        let last = min(commands.count, known + Self.entriesAhead)
        try append(after: known, through: last, to: replica)
        // An image may be at an older state than the record was, and none can be made for that.
        let applied = replica.appliedIndex
        let state = Int(try directory.snapshotIndexes().first { $0 >= applied } ?? applied)
        try resendState(of: state, to: replica)
        guard replica.hasKeptLog else {
            throw ReplicaFailure(nil, "the state of write \(state) replaced a log up to \(last)")
        }
        try append(after: last, through: last, to: replica)
    }

    func write(_ numbers: Range<Int>, to replica: RecordedReplica) throws(ReplicaFailure) {
        // It may have come further than it was asked to, by joining or being mended.
        let known = Int(replica.acknowledgedIndex)
        let last = max(known, numbers.upperBound)
        guard last > known, random.chance(1, in: 5) else {
            return try append(after: known, through: last, to: replica)
        }
        try sendState(of: last, to: replica)
    }

    /// Offers the learner a backlog that its disk has no room for, so that it steps aside.
    func disturb(_ replica: RecordedReplica, acknowledged: Int) throws(ReplicaFailure) {
        let known = Int(replica.acknowledgedIndex)
        guard known < commands.count else { return }
        let body = Message.Body.append(
            prevIndex: UInt64(known), prevTerm: Self.term, entries: [entry(known)],
            commit: UInt64(known + 2))
        replica.isDiskFull = true
        let heartbeat = message(.heartbeat(commit: UInt64(known), read: 0))
        try replica.run("it steps aside", [heartbeat, message(body)]) { replica.status.isAside }
        guard replica.isOutOfService else {
            throw ReplicaFailure(nil, "it has stepped aside, and serves its copy")
        }
        replica.isDiskFull = false
        try replica.run("it takes part again") { !replica.status.isAside }
    }

    func check(_ replica: RecordedReplica, acknowledged: Int) -> String? { nil }

    func abandonWrong(_ replica: RecordedReplica) throws(ReplicaFailure) -> Bool {
        wrongStates.append(Int(replica.acknowledgedIndex))
        try replica.abandonWrong()
        return true
    }

    /// Every second write has an origin, as those of a follower's clients do.
    private func entry(_ number: Int) -> Entry {
        let origin = CommandOrigin(member: Self.learner.id, number: UInt64(number), term: Self.term)
        let plain: Bytes = commands[number].encode()
        return Entry(
            term: Self.term, index: UInt64(number + 1),
            payload: number % 2 == 0 ? plain : origin.added(to: plain))
    }

    private func append(
        after known: Int, through last: Int, to replica: RecordedReplica
    ) throws(ReplicaFailure) {
        let entries: [Entry] = (known..<last).map(entry)
        let body = Message.Body.append(
            prevIndex: UInt64(known), prevTerm: Self.term, entries: entries, commit: UInt64(last))
        try replica.run("write \(last) is applied", [message(body)]) {
            replica.acknowledgedIndex >= UInt64(last)
                && (replica.isWrong || replica.appliedIndex >= UInt64(last))
        }
    }

    /// The snapshot file of the state after a write, made when it is first asked for: in order.
    private func snapshot(of last: Int) throws(ReplicaFailure) -> String {
        let path = directory.snapshot(index: UInt64(last))
        if FileSystem.exists(path) { return path }
        let batch = (Int(keyspace.appliedIndex)..<last).map { number in
            AppliedEntry(index: UInt64(number + 1), term: Self.term, command: commands[number])
        }
        do throws(KeyspaceError) {
            _ = try keyspace.apply(batch)
            let stream = try keyspace.snapshot(clusterID: RecordedReplica.clusterID)
            try SnapshotFile.save(stream, to: path)
        } catch {
            throw ReplicaFailure(error)
        }
        return path
    }

    /// A power cut may have spoiled what had come of it. Then the next transfer begins anew.
    private func resendState(
        of last: Int, to replica: RecordedReplica
    ) throws(ReplicaFailure) {
        do throws(ReplicaFailure) {
            try sendState(of: last, to: replica)
        } catch {
            try sendState(of: last, to: replica)
        }
    }

    private func sendState(of last: Int, to replica: RecordedReplica) throws(ReplicaFailure) {
        let path = try snapshot(of: last)
        let content = try FileSystem.read(path) ?? []
        let intake = try SnapshotIntake(replica.directory, from: Self.own.id)
        let begin = try SnapshotSource.begin(
            path, bytes: UInt64(content.count), resuming: intake.resumePoint)
        try intake.begin(begin)
        try intake.append(Bytes(content[Int(begin.offset)...]))
        let (place, header) = try intake.finish()
        let received = ReplicaInput.snapshotReceived(
            from: Self.own.id, term: Self.term, path: place, header)
        // The replica acknowledges it to the leader that it knows.
        let heartbeat = message(.heartbeat(commit: 0, read: 0))
        try replica.run("the state of write \(last) is installed", [heartbeat, received]) {
            !replica.isWrong && replica.appliedIndex >= UInt64(last)
                && replica.acknowledgedIndex >= UInt64(last)
        }
    }

    private func message(_ body: Message.Body) -> ReplicaInput {
        .messages([
            Message(from: Self.own.id, to: Self.learner.id, term: Self.term, body: body)
        ])
    }
}
