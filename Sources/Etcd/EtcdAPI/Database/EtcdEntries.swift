import Basics
import Documents
import EtcdMessages
import Host
public import Keyspace

/// Every entry in the folder `member/wal` of etcd, to show to a person. Unlike a conversion, it
/// goes on with the next file after damage. It keeps no password and no hash of one.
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

    /// Reads the newest `filesMax` files. It throws if there is none, or one cannot be opened.
    public init(folder: String, filesMax: Int = .max) throws {
        let names: [String] = try Files.entries(folder).filter { $0.hasSuffix(".wal") }.sorted()
        if names.isEmpty { throw EtcdDatabaseError(folder, "there is no log of etcd") }
        for name in names.suffix(filesMax) {
            let bytes: Bytes = try Files.read("\(folder)/\(name)", bytesMax: 1 << 30)
            var start: Int = 0
            do throws(DecodingFailure) { try read(bytes, &start) } catch {
                damage.append("\(folder)/\(name) is damaged or torn at byte \(start): \(error)")
            }
        }
    }

    private mutating func read(_ bytes: Bytes, _ start: inout Int) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        var checksum: UInt32 = 0
        while reader.remaining > 0 {
            start = bytes.count - reader.remaining
            let word: UInt64 = try reader.readLittleEndian("record length")
            guard word != 0 else { return }
            let record = try EtcdFields(try reader.read("record", count: Int(word & (1 << 56 - 1))))
            try reader.skip("padding", count: word >> 63 == 1 ? Int((word >> 56) & 7) : 0)
            let (kind, data): (UInt64, Bytes) = (record.number(1), record.bytes(3))
            let stored = UInt32(truncatingIfNeeded: record.number(2))
            // A record of kind 4 gives the checksum at which the file before this one ended.
            guard kind == 4 || stored == CRC32C.checksum(data, continuing: checksum) else {
                throw reader.failure("record", "its checksum does not match")
            }
            checksum = stored
            if kind == 2 { add(try EtcdFields(data)) }
            if kind == 3 { commit = try EtcdFields(data).number(3) }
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
        guard let field = request.partNumbers.first(where: { $0 != 100 }) else {
            return .command(.nothing)
        }
        if field == 2 {
            let path: String = request.bytes(3).readable
            return .other(type: "other", text: "request of the v2 API \(path)")
        }
        if let command = try command(field, request.bytes(field)) {
            let stamp = AuthStamp(user: try request.message(100).bytes(2), version: 0)
            return .command(.stamped(stamp, command))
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

    private static func command(_ field: UInt64, _ body: Bytes) throws(DecodingFailure) -> Command?
    {
        let fields = try EtcdFields(body)
        let (name, number): (Bytes, Int64) = (fields.bytes(1), Int64(bitPattern: fields.number(1)))
        switch field {
        case 4:
            return .transaction(TransactionRequest(success: [.put(try PutRequest(protobuf: body))]))
        case 5:
            let deletion = try DeleteRangeRequest(protobuf: body)
            return .transaction(TransactionRequest(success: [.deleteRange(deletion)]))
        case 6: return .transaction(try TransactionRequest(protobuf: body))
        case 7: return .compact(number)
        case 8: return .leaseGrant(id: Int64(bitPattern: fields.number(2)), ttlSeconds: number)
        case 9: return .leaseRevoke(id: number)
        case 10 where number != 0:
            return AlarmChange.Kind(rawValue: UInt8(clamping: fields.number(3))).map {
                .alarm(AlarmChange(isRaised: number == 1, memberID: fields.number(2), kind: $0))
            }
        case 1000: return .auth(.enable(secret: []))
        case 1011: return .auth(.disable)
        case 1100: return .auth(.addUser(name, passwordHash: nil))
        case 1101: return .auth(.deleteUser(name))
        case 1103: return .auth(.changePassword(name, passwordHash: nil))
        case 1104: return .auth(.grantRole(user: name, role: fields.bytes(2)))
        case 1105: return .auth(.revokeRole(user: name, role: fields.bytes(2)))
        case 1200: return .auth(.addRole(name))
        case 1201: return .auth(.deleteRole(name))
        case 1203:
            return .auth(.grantPermission(role: name, try Permission(protobuf: fields.bytes(2))))
        case 1204:
            let range: KeyRange = try RevokePermissionRequest(protobuf: body).range
            return .auth(.revokePermission(role: name, range))
        default: return nil
        }
    }
}
