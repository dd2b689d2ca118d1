import Basics
import Raft

/// The production `Raft` in the smallest shell that can run it, as one comparable value.
struct SearchMember: Numbered {
    struct Disk: Hashable {
        var hardState: HardState = HardState()
        var snapshot: SnapshotMeta
        var entries: [Entry] = []

        mutating func store(_ meta: SnapshotMeta, keepsLog: Bool) {
            snapshot = meta
            entries.removeAll { !keepsLog || $0.index <= meta.index }
        }
    }

    /// What one step does besides changing the member.
    struct Effects {
        var sent: [Message] = []
        var reached: Milestones = []
        /// The first rule that this step alone breaks.
        var violation: Violation?

        mutating func check(_ rule: () throws -> Void) {
            do { try rule() } catch { violation = violation ?? error as? Violation }
        }

        mutating func fail(_ message: String) { violation = violation ?? .correctness(message) }
    }

    /// Writes that become durable together.
    private struct Batch: Hashable {
        var disk: Disk
        var mark: WriteMark?
        var promises: [Message] = []
    }

    private struct Install: Hashable {
        var meta: SnapshotMeta
        var keepsLog: Bool
    }

    private(set) var raft: Raft
    private(set) var durable: Disk
    /// Each stall begins a batch, and each sync completes the oldest one. Without a batch, writes
    /// are durable at once.
    private var batches: [Batch] = []
    /// Snapshots that wait for all batches.
    private var installs: [Install] = []

    init(id: UInt64, _ members: Membership, window: Int) {
        var configuration = Raft.Configuration(id: id, seed: 0)
        if window != SearchBounds.unlimited {
            (configuration.messageBytesMax, configuration.inflightMessagesMax) = (1, window)
        }
        raft = Raft(configuration, Raft.InitialState(membership: members))
        durable = Disk(snapshot: SnapshotMeta(index: 0, term: 0, membership: members))
    }

    var written: Disk { batches.last?.disk ?? durable }
    var isStalled: Bool { !batches.isEmpty }

    /// What can happen here besides a read and the arrival of a message.
    var inputs: [SearchInput] {
        var inputs: [SearchInput] = [.timeout, .crash]
        if !isStalled || batches.last?.mark != nil { inputs.append(.stall) }
        if isStalled { inputs.append(.sync) }
        if !isStalled, raft.appliedIndex > durable.snapshot.index { inputs.append(.snapshot) }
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

    /// Takes one input, and does all that `Raft` then asks for.
    mutating func take(_ input: SearchInput, _ options: SearchOptions) -> Effects {
        let commit: UInt64 = raft.commitIndex
        var effects = Effects()
        feed(input, &effects)
        while true {
            if let ready = raft.takeReady() {
                handle(ready, hasPlantedBug: options.hasPlantedBug, &effects)
            } else if !isStalled, !installs.isEmpty {
                let install: Install = installs.removeFirst()
                durable.store(install.meta, keepsLog: install.keepsLog)
                raft.snapshotInstalled(install.meta)
                effects.reached.insert(Milestones(.snapshot))
            } else {
                break
            }
        }
        var marks: [WriteMark?] = batches.map(\.mark)
        raft.forgetTime(pending: &marks)
        for slot in batches.indices { batches[slot].mark = marks[slot] }
        if options.reductions.contains(.deadFields) { raft.forgetEarlierRoles() }
        check(commitBefore: commit, &effects)
        return effects
    }

    private func check(commitBefore: UInt64, _ effects: inout Effects) {
        if raft.role == .leader, raft.commitIndex > commitBefore, !raft.hasCommittedInTerm {
            effects.fail("leader \(raft.id) commits an entry of an earlier term")
        }
        if raft.hasConflict || !raft.conflictingMembers.isEmpty || raft.forgottenIndex != nil {
            effects.fail("the log of \(raft.id) contradicts its leader")
        }
        let index: UInt64 = raft.persistedIndex
        if index > durable.snapshot.index,
            !durable.entries.contains(where: {
                $0.index == index && $0.term == raft.term(at: index)
            })
        {
            effects.fail("\(raft.id) takes entry \(index) for durable, which is not on its disk")
        }
        for peer in raft.progress {
            effects.check {
                try RaftInvariants.window(
                    to: peer.id, appends: peer.appendsInFlight,
                    max: raft.configuration.inflightMessagesMax)
            }
        }
    }

    private mutating func feed(_ input: SearchInput, _ effects: inout Effects) {
        switch input {
        case .message(let message): raft.step(message)
        case .change(let change): _ = raft.proposeMembership(change)
        case .timeout: raft.fireElectionTimer()
        case .heartbeat: raft.fireHeartbeatTimer()
        case .write: _ = raft.propose([[1]])
        case .read(let committed): raft.readIndex(committed)
        case .stall: batches.append(Batch(disk: written))
        case .sync: complete(batches.removeFirst(), &effects)
        case .snapshot:
            let meta: SnapshotMeta = appliedState
            durable.store(meta, keepsLog: true)
            raft.compacted(to: meta.index)
            raft.released(through: meta.index, term: meta.term)
        case .crash:
            if written != durable { effects.reached.insert(Milestones(.unsyncedCrash)) }
            (batches, installs) = ([], [])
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

    private mutating func handle(_ ready: Ready, hasPlantedBug: Bool, _ effects: inout Effects) {
        var batch: Batch = batches.last ?? Batch(disk: durable)
        batch.disk.hardState = ready.hardState ?? batch.disk.hardState
        if let first = ready.entries.first {
            if batch.disk.entries.contains(where: { $0.index >= first.index }) {
                effects.reached.insert(Milestones(.overwrittenEntry))
            }
            batch.disk.entries =
                batch.disk.entries.filter { $0.index < first.index } + ready.entries
        }
        batch.mark = ready.mark ?? batch.mark
        for promise in ready.messagesAfterPersist where !batch.promises.contains(promise) {
            batch.promises.append(promise)
        }
        // The order between receivers means nothing, and would tell mirror images apart.
        batch.promises.sort { $0.to < $1.to }
        send(ready.messages, &effects)
        if hasPlantedBug, isStalled {
            send(ready.messagesAfterPersist.filter(\.isAcknowledgement), &effects)
        }
        for entry in ready.committed {
            if let change = entry.memberChange { _ = raft.membershipApplied(change) }
            raft.applied(entry.index)
        }
        for read in ready.reads where read.index < read.token {
            effects.fail(
                "stale read: \(raft.id) answers as of entry \(read.index), but entry \(read.token) "
                    + "was committed before the read began")
        }
        for peer in ready.snapshotsToSend {
            let body: Message.Body = .installSnapshot(appliedState)
            effects.sent.append(Message(from: raft.id, to: peer, term: raft.term, body: body))
        }
        if let meta = ready.snapshotToInstall {
            installs.append(Install(meta: meta, keepsLog: ready.keepsLog))
        }
        if isStalled { batches[batches.count - 1] = batch } else { complete(batch, &effects) }
    }

    private mutating func complete(_ batch: Batch, _ effects: inout Effects) {
        durable = batch.disk
        send(batch.promises, &effects)
        if let mark = batch.mark { raft.persisted(mark) }
    }

    private func send(_ messages: [Message], _ effects: inout Effects) {
        let last: UInt64 = durable.entries.last?.index ?? durable.snapshot.index
        var invariants = RaftInvariants()
        for message in messages {
            effects.check {
                try invariants.sent(
                    message, durable: (durable.hardState.term, durable.hardState.vote, last))
            }
        }
        effects.sent += messages
    }
}

extension Entry {
    var memberChange: MembershipChange? {
        kind == .membership ? try? MembershipChange(decoding: payload) : nil
    }

    var isWrite: Bool { kind == .normal && !payload.isEmpty }

    /// Its term and its index, such as "1/2".
    var name: String { "\(term)/\(index)" }
}
