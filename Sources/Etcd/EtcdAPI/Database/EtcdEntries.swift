import Basics
import Host
public import Keyspace

/// Every entry in the folder `member/wal` of etcd, to show to a person or to rescue data. Unlike a
/// conversion, it goes on with the next file after damage.
public struct EtcdEntries {
    public enum Request {
        case command(Command)
        /// In words, because no command is the same.
        case other(type: String, text: String)
    }

    public struct Entry {
        public var index: UInt64
        public var term: UInt64
        public var bytes: Int
        public var request: Request
        package var isOfMembers: Bool
        /// Nil for a change of members, and for a payload that does not decode.
        package var decoded: EtcdRequest?
    }

    /// In order, without those that a later leader replaced.
    public private(set) var entries: [Entry] = []
    public private(set) var commit: UInt64 = 0
    /// For each file that could not be read to its end: its name, the byte and the cause.
    public private(set) var damage: [String] = []

    /// Whether the newest file is among them.
    package private(set) var isEndDamaged: Bool = false
    private var snapshots: [(index: UInt64, term: UInt64)] = []

    /// Reads the newest `filesMax` files. It throws if there is none.
    public init(folder: String, filesMax: Int = .max) throws {
        let names: [String] = try Files.entries(folder).filter { $0.hasSuffix(".wal") }.sorted()
        if names.isEmpty { throw EtcdDatabaseError(folder, "there is no log of etcd") }
        for name in names.suffix(filesMax) {
            var file = EtcdLogFile("\(folder)/\(name)", isLast: name == names.last, continuing: 0)
            do {
                while let record = try file.next() {
                    if record.kind == 2 { add(try EtcdFields(record.data)) }
                    if record.kind == 3 { commit = try EtcdFields(record.data).number(3) }
                    if record.kind == 5, case let mark = try EtcdFields(record.data) {
                        snapshots.append((mark.number(1), mark.number(2)))
                    }
                }
            } catch {
                damage.append("\(error)")
                isEndDamaged = name == names.last
            }
        }
    }

    /// The newest entries among which none is missing or unreadable. A leader's snapshot takes the
    /// place of the entries up to it, which may never have been committed.
    package var lastRun: [Entry] {
        var run: ArraySlice<Entry> = entries[...]
        for place in entries.indices {
            if place > 0, entries[place].index != entries[place - 1].index &+ 1 {
                run = entries[place...]
            }
            if entries[place].decoded == nil, !entries[place].isOfMembers {
                run = entries[(place + 1)...]
            }
        }
        for mark in snapshots where mark.index <= commit {
            guard let first = run.first, mark.index >= first.index else { continue }
            let rest: ArraySlice<Entry> = run.dropFirst(Int(clamping: mark.index - first.index))
            if rest.first?.term != mark.term { run = rest.dropFirst() }
        }
        return Array(run)
    }

    /// Whether the store had no keys before the first entry. A restore begins a log too, with
    /// entries that add the members and a snapshot at the last of them.
    package var beginsEmpty: Bool {
        let firstRequest: UInt64 = entries.first { !$0.isOfMembers }?.index ?? .max
        return entries.first?.index == 1
            && !snapshots.contains { $0.index > 0 && $0.index < firstRequest }
    }

    private mutating func add(_ entry: EtcdFields) {
        let (index, data): (UInt64, Bytes) = (entry.number(3), entry.bytes(4))
        while let last = entries.last, last.index >= index { entries.removeLast() }
        let isOfMembers: Bool = entry.number(1) != 0
        var request: Request
        var decoded: EtcdRequest?
        do throws(DecodingFailure) {
            let fields = try EtcdFields(data)
            decoded = isOfMembers ? nil : try EtcdRequest(fields)
            if let decoded {
                request = try Self.request(fields, decoded)
            } else {
                request = Self.memberChange(fields)
            }
        } catch {
            request = .other(type: "damaged", text: "payload that does not decode: \(error)")
        }
        entries.append(
            Entry(
                index: index, term: entry.number(2), bytes: data.count, request: request,
                isOfMembers: isOfMembers, decoded: decoded))
    }

    /// `raftpb.ConfChange`.
    private static func memberChange(_ change: EtcdFields) -> Request {
        let actions: [UInt64: String] = [0: "addVoter", 1: "remove", 2: "update", 3: "addLearner"]
        let action: String = actions[change.number(2)] ?? "change"
        return .other(
            type: "membership", text: "membership: \(action) \(String(change.number(3), radix: 16))"
        )
    }

    /// `InternalRaftRequest`, whose field 100 is a header, or a request of the v2 API.
    private static func request(_ request: EtcdFields, _ decoded: EtcdRequest)
        throws(DecodingFailure) -> Request
    {
        guard let field = request.requestKind else { return .command(.nothing) }
        if field == 2 {
            let path: String = request.bytes(3).readable
            return .other(type: "other", text: "request of the v2 API \(path)")
        }
        switch decoded.action {
        case .command(.nothing), .command(.leaseCheckpoint): break
        case .command(let command):
            return .command(.stamped(AuthStamp(user: decoded.user, version: 0), command))
        case .alarm(let alarm, let isRaised):
            guard let kind = AlarmChange.Kind(rawValue: UInt8(clamping: alarm.kind)) else { break }
            let change = AlarmChange(isRaised: isRaised, memberID: alarm.member, kind: kind)
            return .command(.alarm(change))
        }
        let first: Bytes = try request.message(field).bytes(1)
        return switch field {
        case 10: .other(type: "alarm", text: "list the alarms")
        case 11: .other(type: "lease-checkpoint", text: "checkpoint of leases")
        case 1012: .other(type: "auth", text: "login of user \(first.readable)")
        case 1013...1299: .other(type: "auth", text: "read users or roles")
        case 1300: .other(type: "other", text: "set the cluster version to \(first.readable)")
        case 1301: .other(type: "membership", text: "a member publishes its name and URLs")
        default: .other(type: "other", text: "request \(field) of etcd")
        }
    }
}
