import Basics
import Raft

/// What can happen to one member.
enum SearchInput: Hashable {
    case message(Message)
    case change(MembershipChange)
    case timeout, heartbeat, write, crash, snapshot, stall, sync

    /// The bound that it counts against.
    var bound: SearchBounds.Name? {
        switch self {
        case .timeout: .timeouts
        case .write: .entries
        case .change: .changes
        case .crash: .crashes
        case .snapshot: .snapshots
        case .stall: .stalls
        case .heartbeat: .heartbeats
        case .message, .sync: nil
        }
    }

    var text: String {
        switch self {
        case .message(let message):
            "gets from \(message.from) in term \(message.term): \(message.body.text)"
        case .change(let change):
            "proposes " + change.steps.map { "\($0.action) \($0.id)" }.joined(separator: ", ")
        case .timeout: "times out"
        case .heartbeat: "sends heartbeats"
        case .write: "proposes a write"
        case .crash: "loses power and restarts"
        case .snapshot: "compacts its log"
        case .stall: "has its disk stall"
        case .sync: "completes its sync"
        }
    }
}

/// The production `Raft` in the smallest shell that can run it, as one comparable value.
struct SearchMember: Hashable {
    struct Disk: Hashable {
        var hardState: HardState = HardState()
        var snapshot: SnapshotMeta
        var entries: [Entry] = []
    }

    private(set) var raft: Raft
    private(set) var written: Disk
    private var durable: Disk
    /// Writes are durable at once unless the disk is stalled.
    private var isStalled: Bool = false
    private var pendingMark: WriteMark?
    private var promises: [Message] = []

    init(id: UInt64, _ members: Membership) {
        raft = Raft(Raft.Configuration(id: id, seed: 0), Raft.InitialState(membership: members))
        written = Disk(snapshot: SnapshotMeta(index: 0, term: 0, membership: members))
        durable = written
    }

    /// What can happen here besides the arrival of a message.
    var inputs: [SearchInput] {
        var inputs: [SearchInput] = [.timeout, .crash, isStalled ? .sync : .stall]
        if !isStalled, raft.appliedIndex > written.snapshot.index { inputs.append(.snapshot) }
        guard raft.role == .leader else { return inputs }
        return inputs + [.heartbeat, .write] + changes.map(SearchInput.change)
    }

    /// Each promotion and removal of a voter, and each pair of them, which is a joint change.
    private var changes: [MembershipChange] {
        let steps: [MembershipChange.Step] =
            raft.membership.learners.map { MembershipChange.Step(.addVoter, $0) }
            + raft.membership.voters.map { MembershipChange.Step(.remove, $0) }
        return steps.indices.flatMap { first in
            [MembershipChange([steps[first]])]
                + steps[(first + 1)...].map { MembershipChange([steps[first], $0]) }
        }
    }

    /// Returns the messages that leave. Throws if this step alone breaks a rule.
    mutating func take(_ input: SearchInput, hasPlantedBug: Bool) throws(Violation) -> [Message] {
        let commit: UInt64 = raft.commitIndex
        feed(input)
        var sent: [Message] = []
        while true {
            if hasPlantedBug, isStalled {
                try send(promises.filter(\.isAcknowledgement), into: &sent)
            }
            if !isStalled { try sync(&sent) }
            guard let ready = raft.takeReady() else { break }
            try handle(ready, &sent)
        }
        raft.forgetTime(pending: &pendingMark)
        if raft.role == .leader, raft.commitIndex > commit, !raft.hasCommittedInTerm {
            throw .correctness("leader \(raft.id) commits an entry of an earlier term")
        }
        guard !raft.hasConflict, raft.conflictingMembers.isEmpty, raft.forgottenIndex == nil else {
            throw .correctness("the log of \(raft.id) contradicts its leader")
        }
        return sent
    }

    private mutating func feed(_ input: SearchInput) {
        switch input {
        case .message(let message): raft.step(message)
        case .change(let change): _ = raft.proposeMembership(change)
        case .timeout: raft.fireElectionTimer()
        case .heartbeat: raft.fireHeartbeatTimer()
        case .write: _ = raft.propose([[1]])
        case .stall, .sync: isStalled = input == .stall
        case .snapshot:
            let meta: SnapshotMeta = appliedState
            store(meta, keepsLog: true)
            raft.compacted(to: meta.index)
            raft.released(through: meta.index, term: meta.term)
        case .crash:
            (written, isStalled, pendingMark, promises) = (durable, false, nil, [])
            let base: SnapshotMeta = durable.snapshot
            raft = Raft(
                raft.configuration,
                Raft.InitialState(
                    hardState: durable.hardState, membership: base.membership,
                    snapshotIndex: base.index, snapshotTerm: base.term, entries: durable.entries,
                    applied: base.index))
        }
    }

    private var appliedState: SnapshotMeta {
        SnapshotMeta(
            index: raft.appliedIndex, term: raft.term(at: raft.appliedIndex) ?? 0,
            membership: raft.appliedMembership)
    }

    private mutating func handle(_ ready: Ready, _ sent: inout [Message]) throws(Violation) {
        written.hardState = ready.hardState ?? written.hardState
        if let first = ready.entries.first {
            written.entries = written.entries.filter { $0.index < first.index } + ready.entries
        }
        pendingMark = ready.mark ?? pendingMark
        for promise in ready.messagesAfterPersist where !promises.contains(promise) {
            promises.append(promise)
        }
        try send(ready.messages, into: &sent)
        for entry in ready.committed {
            if let change = entry.memberChange { _ = raft.membershipApplied(change) }
            raft.applied(entry.index)
        }
        for peer in ready.snapshotsToSend {
            let body: Message.Body = .installSnapshot(appliedState)
            sent.append(Message(from: raft.id, to: peer, term: raft.term, body: body))
        }
        guard let meta = ready.snapshotToInstall else { return }
        try sync(&sent)
        store(meta, keepsLog: ready.keepsLog)
        raft.snapshotInstalled(meta)
    }

    private mutating func store(_ meta: SnapshotMeta, keepsLog: Bool) {
        written.snapshot = meta
        written.entries.removeAll { !keepsLog || $0.index <= meta.index }
        durable = written
    }

    private mutating func sync(_ sent: inout [Message]) throws(Violation) {
        durable = written
        try send(promises, into: &sent)
        promises = []
        if let mark = pendingMark.take() { raft.persisted(mark) }
    }

    private func send(_ messages: [Message], into sent: inout [Message]) throws(Violation) {
        let last: UInt64 = durable.entries.last?.index ?? durable.snapshot.index
        var invariants = RaftInvariants()
        for message in messages {
            try invariants.sent(
                message, durable: (durable.hardState.term, durable.hardState.vote, last))
        }
        sent += messages
    }
}

extension Entry {
    var memberChange: MembershipChange? {
        kind == .membership ? try? MembershipChange(decoding: payload) : nil
    }
}
