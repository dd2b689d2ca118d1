import Basics
import CRecorder
import Keyspace
import Raft
import ReplicaCore

/// Asks a replica that is a cluster by itself. What it was answered is acknowledged.
final class Client: Writer {
    private let commands: [Command]
    private var random: SeededRandom
    /// The peer ports that the replica was given: each is the number of writes before the change.
    private var ports: [Int] = []

    init(_ commands: [Command], seed: UInt64) {
        self.commands = commands
        random = SeededRandom(seed: seed)
    }

    var scene: String { "a replica alone" }

    func settings(in directory: String, acknowledged: Int) -> ReplicaSettings {
        var settings = ReplicaSettings(
            directory: directory, clusterID: RecordedReplica.clusterID, name: "replica-1",
            members: [ReplicaMember(id: 1, name: "replica-1", peerHost: "", peerPort: 0)], seed: 1)
        settings.isNewCluster = acknowledged == 0
        settings.campaignsAtOnce = true
        settings.followsStoredAddresses = true
        return settings
    }

    /// Until the replica leads and has applied everything.
    func resume(_ replica: RecordedReplica, acknowledged: Int) throws(ReplicaFailure) {
        try replica.run("it leads") {
            guard let raft = replica.raft else { return false }
            return raft.hasCommittedInTerm && raft.appliedIndex == raft.lastIndex
        }
    }

    /// Proposes all at once, and now and then a compaction behind it.
    func write(_ numbers: Range<Int>, to replica: RecordedReplica) throws(ReplicaFailure) {
        try propose(Array(commands[numbers]), to: replica) { index in
            recorder_note(UInt64(numbers.lowerBound + index + 1))
        }
        if random.chance(1, in: 12), let keyspace = replica.keyspace {
            try propose([.compact(keyspace.revision - 3)], to: replica) { _ in }
        }
    }

    /// Changes the replica's address, which its settings never learn.
    func disturb(_ replica: RecordedReplica, acknowledged: Int) throws(ReplicaFailure) {
        let isChanged = Locked(false)
        let question = PendingQuestion(
            question: .changeMembers(.update(1, host: "moved", port: acknowledged)),
            deadline: replica.deadline
        ) { result in
            if case .success = result { isChanged.withLock { $0 = true } }
        }
        try replica.run("its address changes", [.question(question)]) { isChanged.withLock { $0 } }
        ports.append(acknowledged)
    }

    /// A change was acknowledged before the write that follows it.
    func check(_ replica: RecordedReplica, acknowledged: Int) -> String? {
        let promised: Int = ports.last { $0 < acknowledged } ?? 0
        let port: Int = replica.status.members.first?.peerPort ?? 0
        return port < promised ? "its port was changed to \(promised), and is \(port)" : nil
    }

    func abandonWrong(_ replica: RecordedReplica) -> Bool { false }

    /// Calls `done` in the order of the commands.
    private func propose(
        _ commands: [Command], to replica: RecordedReplica,
        _ done: @escaping @Sendable (Int) -> Void
    ) throws(ReplicaFailure) {
        let left = Locked(commands.count)
        let inputs = commands.enumerated().map { index, command in
            ReplicaInput.write(
                PendingWrite(payload: command.encode(), deadline: replica.deadline) { result in
                    if case .success = result { done(index) }
                    left.withLock { $0 -= 1 }
                })
        }
        try replica.run("writes are answered", inputs) { left.withLock { $0 } == 0 }
    }
}
