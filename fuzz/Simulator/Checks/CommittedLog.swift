public import Basics
public import Keyspace
public import Raft

/// The one true log: the first replica that applies an entry writes it down, all others have to
/// agree. Beside it the dumb keyspace applies the same commands and says what state every replica
/// must have, and which events watchers must see.
public struct CommittedLog {
    public struct Item: Sendable {
        public var entry: Entry
        public var command: Command
        /// The highest term any replica had when it was first applied.
        var committedIn: UInt64
        var changesKeys: Bool = false
    }

    /// Events that became visible together.
    public struct Group: Sendable {
        public var first: Int64
        public var last: Int64
        public var events: [Event]

        public init(first: Int64, last: Int64, events: [Event]) {
            self.first = first
            self.last = last
            self.events = events
        }
    }

    /// Item i has index i + 1.
    public private(set) var items: [Item] = []
    public private(set) var groups: [Group] = []
    public private(set) var model = ModelKeyspace()
    /// The members after the last entry.
    public private(set) var membership: Membership
    private var digests: [UInt64]
    /// Running hashes by index, where a state was looked at.
    private var hashes: [UInt64: UInt64] = [:]
    /// Indexes by payload without its time, for commands of clients, whose payloads differ.
    private var indexes: [Bytes: [UInt64]] = [:]

    /// Commands of clients that may enter the log with deltas, by their bytes without such values.
    private var sent: [Bytes: [Command]] = [:]
    /// Such a replica can make a delta from a value that the others do not have.
    var hadWrongReplica: Bool = false

    public init(membership: Membership = Membership(voters: [])) {
        self.membership = membership
        digests = [model.digest]
    }

    public var lastIndex: UInt64 { UInt64(items.count) }

    /// A command as its client encoded it, before its time and origin were noted.
    public static func withoutTime(_ payload: Bytes) -> Bytes {
        var payload: Bytes = CommandOrigin.removed(from: payload)
        Command.stamp(&payload, milliseconds: 0)
        return payload
    }

    private static func outline(_ command: Command) -> Bytes {
        command.replacing(command.guardedPuts.map { ($0.position, []) }).encode()
    }

    mutating func note(sent command: Command) {
        if !command.guardedPuts.isEmpty { sent[Self.outline(command), default: []].append(command) }
    }

    private func hasOtherBase(_ command: Command) -> Bool {
        for (delta, put) in command.deltaPuts {
            guard let base: KeyValue = model.find(put.key), base.modRevision == put.baseRevision
            else { return false }
            if delta.applied(to: base.value) == nil { return true }
        }
        return false
    }

    /// What the client sent. The reference applies that, and never builds a value from a delta.
    private func original(of command: Command, at index: UInt64) throws(Violation) -> Command {
        let deltas: [ValueDelta] = command.deltaPuts.map(\.delta)
        let found: Command? = sent[Self.outline(command)]?.first { original in
            let values: [GuardedPut] = original.guardedPuts
            return .deltas(deltas, original.replacing(deltas.map { ($0.position, []) })) == command
                && deltas.allSatisfy { delta in
                    values.contains {
                        $0.position == delta.position && CRC32C.checksum($0.value) == delta.checksum
                    }
                }
        }
        guard let found else { throw .correctness("no client sent the values of entry \(index)") }
        return found
    }

    public func indexes(of payload: Bytes) -> [UInt64] { indexes[payload] ?? [] }

    /// The entry of a client's command; nil if it never took effect.
    public func index(
        of payload: Bytes, isAcknowledged: Bool, name: () -> String
    ) throws(Violation) -> UInt64? {
        let found = indexes(of: payload)
        guard found.count < 2 else {
            throw .correctness("operation \(name()) is in the log twice: \(found)")
        }
        guard found.isEmpty, isAcknowledged else { return found.first }
        throw .correctness("operation \(name()) was acknowledged and is not in the log")
    }

    /// Who was told that there is too much on its way already knows that nothing was done, unlike
    /// after any other failure.
    public func checkRefused(_ payload: Bytes, name: () -> String) throws(Violation) {
        guard let index = indexes(of: payload).first else { return }
        throw .correctness("operation \(name()) was refused and is entry \(index) of the log")
    }

    /// A replica applied an entry. Returns whether it is the first to.
    public mutating func applied(
        _ entry: Entry, by replica: Int, maxTerm: UInt64
    ) throws(Violation) -> Bool {
        guard entry.index > lastIndex else {
            let known = items[Int(entry.index) - 1].entry
            guard known == entry else {
                throw .correctness(
                    "state machine safety: replica \(replica) applied \(entry.term)/"
                        + "\(entry.index), another one \(known.term)/\(known.index)")
            }
            return false
        }
        guard entry.index == lastIndex + 1 else {
            throw .correctness(
                "replica \(replica) applied entry \(entry.index) when the cluster had committed "
                    + "\(lastIndex)")
        }
        var command = Command.nothing
        if entry.kind == .normal {
            do {
                command = try Command(decoding: entry.payload)
            } catch {
                throw .correctness("entry \(entry.index) does not decode: \(error)")
            }
            var payload: Bytes = Self.withoutTime(entry.payload)
            if case .deltas = command {
                let isRefused: Bool = hadWrongReplica && hasOtherBase(command)
                command = isRefused ? .nothing : try original(of: command, at: entry.index)
                payload = command.encode()
            }
            indexes[payload, default: []].append(entry.index)
        } else if entry.kind == .membership {
            let change: MembershipChange
            do {
                change = try MembershipChange(decoding: entry.payload)
            } catch {
                throw .correctness("entry \(entry.index) does not decode: \(error)")
            }
            let before = membership
            membership = before.applying(change)
            try MemberInvariants.check(change, from: before, to: membership)
        }
        items.append(Item(entry: entry, command: command, committedIn: maxTerm))
        let before = model.revision
        _ = model.apply(command)
        if !model.events.isEmpty {
            items[items.count - 1].changesKeys = true
            groups.append(
                Group(first: before + 1, last: model.revision, events: model.events))
        }
        digests.append(model.digest)
        return true
    }

    /// The running hash of a state that was found right. The model does not know it; replicas must
    /// have the same at the same entry.
    public mutating func note(
        hash: UInt64, at index: UInt64, of replica: Int
    ) throws(Violation) {
        guard let known = hashes.updateValue(hash, forKey: index), known != hash else { return }
        throw .correctness(
            "the running hash of replica \(replica) at entry \(index) is not another's there")
    }

    /// nil where no state was looked at.
    public func hash(at index: UInt64) -> UInt64? { hashes[index] }

    public func holds(_ digest: UInt64, at index: UInt64) -> Bool {
        index < UInt64(digests.count) && digests[Int(index)] == digest
    }

    /// A replica's whole state as of `index`.
    public func agrees(_ digest: UInt64, at index: UInt64, of replica: Int) throws(Violation) {
        guard index < UInt64(digests.count) else {
            throw .correctness("replica \(replica) is at entry \(index), which nobody applied")
        }
        guard digests[Int(index)] == digest else {
            throw .correctness("the state of replica \(replica) at entry \(index) is not right")
        }
    }
}
