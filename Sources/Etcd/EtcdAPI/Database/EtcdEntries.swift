import Basics
import Host
public import Keyspace

/// Every entry in the folder `member/wal` of etcd, to show to a person. Unlike a conversion, it
/// goes on with the next file after damage.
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
    }

    /// In order, without those that a later leader replaced.
    public private(set) var entries: [Entry] = []
    public private(set) var commit: UInt64 = 0
    /// For each file that could not be read to its end: its name, the byte and the cause.
    public private(set) var damage: [String] = []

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
                }
            } catch {
                damage.append("\(error)")
            }
        }
    }

    private mutating func add(_ entry: EtcdFields) {
        let (index, data): (UInt64, Bytes) = (entry.number(3), entry.bytes(4))
        while let last = entries.last, last.index >= index { entries.removeLast() }
        let request: Request
        do throws(DecodingFailure) {
            let fields = try EtcdFields(data)
            request = entry.number(1) == 0 ? try Self.request(fields) : Self.memberChange(fields)
        } catch {
            request = .other(type: "damaged", text: "payload that does not decode: \(error)")
        }
        entries.append(
            Entry(index: index, term: entry.number(2), bytes: data.count, request: request))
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
    private static func request(_ request: EtcdFields) throws(DecodingFailure) -> Request {
        guard let field = request.requestKind else { return .command(.nothing) }
        if field == 2 {
            let path: String = request.bytes(3).readable
            return .other(type: "other", text: "request of the v2 API \(path)")
        }
        let decoded = try EtcdRequest(request)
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
