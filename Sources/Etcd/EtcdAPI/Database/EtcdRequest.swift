package import Basics
import Documents
import EtcdMessages
package import Keyspace

/// What an entry of etcd's log asks for: an `InternalRaftRequest`.
package struct EtcdRequest {
    package enum Action {
        /// A transaction of one operation also stands for a plain put or deletion.
        case command(Command)
        case alarm(EtcdGate.Alarm, isRaised: Bool)
    }

    package let user: Bytes
    /// Of the users and roles, as the client's token had it.
    package let authRevision: UInt64
    let isTransaction: Bool
    package let action: Action

    /// Throws for a kind of request that is not known.
    init(_ request: EtcdFields) throws(DecodingFailure) {
        let header: EtcdFields = try request.message(100)
        (user, authRevision) = (header.bytes(2), header.number(3))
        let kind: UInt64 = request.requestKind ?? 0
        isTransaction = kind == 6
        if kind == 10, case let alarm = try request.message(kind), alarm.number(1) != 0 {
            action = .alarm(
                EtcdGate.Alarm(member: alarm.number(2), kind: alarm.number(3)),
                isRaised: alarm.number(1) == 1)
        } else {
            action = .command(try Self.command(kind, request.bytes(kind)))
        }
    }

    private static func command(_ kind: UInt64, _ body: Bytes) throws(DecodingFailure) -> Command {
        switch kind {
        // A new leader's entry, the v2 API, reads, logins, versions and members' attributes.
        case 0, 2, 3, 10, 1012, 1013, 1102, 1106, 1107, 1202, 1300...1302, 9900: return .nothing
        case 4:
            return .transaction(TransactionRequest(success: [.put(try PutRequest(protobuf: body))]))
        case 5:
            let deletion = try DeleteRangeRequest(protobuf: body)
            return .transaction(TransactionRequest(success: [.deleteRange(deletion)]))
        case 6: return .transaction(try TransactionRequest(protobuf: body))
        case 7: return .compact(try EtcdFields(body).signed(1))
        case 8:
            let lease = try EtcdFields(body)
            return .leaseGrant(id: lease.signed(2), ttlSeconds: lease.signed(1))
        case 9: return .leaseRevoke(id: try EtcdFields(body).signed(1))
        case 11:
            // 0 stands for a lease that was renewed.
            return .leaseCheckpoint(
                try EtcdFields(body).all(1).map(EtcdFields.init).map {
                    LeaseRemaining(
                        id: $0.signed(1), remainingSeconds: $0.signed(2) > 0 ? $0.signed(2) : .max)
                })
        default: return try authChange(kind, body).map(Command.auth) ?? .nothing
        }
    }

    private static func authChange(_ kind: UInt64, _ body: Bytes) throws(DecodingFailure)
        -> AuthChange?
    {
        let fields = try EtcdFields(body)
        let (name, other): (Bytes, Bytes) = (fields.bytes(1), fields.bytes(2))
        switch kind {
        case 1000: return .enable(secret: SimpleMint.newSecret())
        case 1011: return .disable
        case 1100:
            let hasNone: Bool = try fields.message(3).number(1) != 0
            return .addUser(name, passwordHash: hasNone ? nil : try hash(other, fields.text(4)))
        case 1101: return .deleteUser(name)
        case 1103:
            let hasNone: Bool = other.isEmpty && fields.bytes(3).isEmpty
            return .changePassword(
                name, passwordHash: hasNone ? nil : try hash(other, fields.text(3)))
        case 1104: return .grantRole(user: name, role: other)
        case 1105: return .revokeRole(user: name, role: other)
        case 1200: return .addRole(name)
        case 1201: return .deleteRole(name)
        case 1203:
            let permission: Permission? = try GrantPermissionRequest(protobuf: body).permission
            return permission.map { .grantPermission(role: name, $0) }
        case 1204:
            return .revokePermission(role: name, try RevokePermissionRequest(protobuf: body).range)
        default:
            throw DecodingFailure(field: "request", offset: 0, reason: "kind \(kind) is not known")
        }
    }

    /// etcd 3.4 logs the password itself, and later releases its hash in base64.
    private static func hash(_ password: Bytes, _ hashed: String) throws(DecodingFailure) -> Bytes {
        guard let hash = hashed.isEmpty ? Bcrypt.hash(password) : try? Base64.decode(hashed).get()
        else { throw DecodingFailure(field: "password", offset: 0, reason: "it has no hash") }
        return hash
    }
}
