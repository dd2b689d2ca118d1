import Basics
import Documents
import EtcdMessages
import HTTP
import LocalStore
import ReplicaCore
import Store

/// Martlet's own calls on the store's client port: `martlet.Admin`.
///
/// OpenSnapshot makes a snapshot file and answers its token, length and revision, eight bytes each,
/// little-endian. ReadSnapshot takes token (8), offset (8) and count (4) and answers so many bytes
/// of it, fewer only at its end; CloseSnapshot takes a token. ChangeMembers takes a `MemberRequest`
/// and answers the id of the member that it is about as 16 hexadecimal digits; TransferLeadership
/// takes a member id as text of base 16, 0 for the fittest, and answers the new leader's. Scrub
/// answers what was read as text, or the damage as an error. OpenSnapshot and Scrub take a message
/// without fields.
public enum AdminService {
    public static let openSnapshotPath = "/martlet.Admin/OpenSnapshot"
    /// As OpenSnapshot, of the copy of a member that may be out of service.
    public static let openCopyPath: String = "/martlet.Admin/OpenCopy"
    public static let readSnapshotPath = "/martlet.Admin/ReadSnapshot"
    public static let closeSnapshotPath = "/martlet.Admin/CloseSnapshot"
    /// Bytes that one ReadSnapshot answers at most.
    public static let snapshotReadBytesMax = 1 << 20
    public static let scrubPath = "/martlet.Admin/Scrub"
    /// As etcd's Range, from the copy of a member that may be out of service.
    public static let readCopyPath: String = "/martlet.Admin/ReadCopy"
    /// Answers a `MemberSurvey`, to whoever may list the members.
    public static let surveyPath: String = "/martlet.Admin/Survey"
    /// Answers why the member is out of service, or nothing. As `/readyz`, it needs no user.
    public static let problemPath: String = "/martlet.Admin/Problem"
    /// Answers when the member saw which revision, as JSON, to whoever may list the members.
    public static let revisionTimesPath: String = "/martlet.Admin/RevisionTimes"
    /// Metadata with which etcd's Snapshot call is refused if no quorum confirms the state.
    public static let needsQuorumHeader: String = "martlet-needs-quorum"
    public static let changeMembersPath = "/martlet.Admin/ChangeMembers"
    public static let transferLeadershipPath = "/martlet.Admin/TransferLeadership"

    static func register(
        on router: inout GRPCRouter, admin: any StoreAdmin, _ access: AccessControl
    ) {
        registerSnapshots(on: &router, admin: admin, access)
        router.unary(empty: problemPath) { _, reply in reply(Bytes((admin.problem ?? "").utf8)) }
        router.unary(empty: surveyPath) { context, reply in
            if let error = access.refusalOfAnybody(context) { return reply(GRPCStatus(error)) }
            admin.survey { result in reply(result) { $0.encoded() } }
        }
        router.unary(empty: scrubPath, rootOf: access) { _, reply in
            admin.scrub { result in reply(result) { Bytes($0.utf8) } }
        }
        router.unary(readCopyPath, rootOf: access) { message, _, reply in
            readCopy(message, admin, reply)
        }
        router.unary(changeMembersPath, rootOf: access) { request, _, reply in
            do {
                admin.changeMembers(try MemberRequest(decoding: request)) { answer(reply, $0) }
            } catch {
                reply(GRPCStatus(.invalidArgument, "\(error)"))
            }
        }
        router.unary(transferLeadershipPath, rootOf: access) { request, _, reply in
            guard let text = String(validating: request, as: UTF8.self),
                let id = UInt64(text, radix: 16)
            else { return reply(GRPCStatus(.invalidArgument, "not a member id")) }
            admin.transferLeadership(to: id) { answer(reply, $0) }
        }
    }

    static func register(
        on router: inout GRPCRouter, revisionTimes: @escaping @Sendable () -> Bytes,
        _ access: AccessControl
    ) {
        router.unary(empty: revisionTimesPath) { context, reply in
            if let error = access.refusalOfAnybody(context) { return reply(GRPCStatus(error)) }
            reply(revisionTimes())
        }
    }

    private static func readCopy(_ message: Bytes, _ admin: any StoreAdmin, _ reply: GRPCReply) {
        let request: RangeRequest
        do throws(DecodingFailure) { request = try RangeRequest(protobuf: message) } catch {
            return reply(GRPCStatus(error))
        }
        admin.readCopy(request) { result in
            reply(result) { response in
                var writer = ProtobufWriter()
                response.encode(to: &writer, header: ResponseHeader(revision: response.revision))
                return writer.bytes
            }
        }
    }

    private static func answer(_ reply: GRPCReply, _ result: Result<UInt64, StoreError>) {
        reply(result) { Bytes(String($0, radix: 16).utf8) }
    }

    private static func encoded(_ opened: OpenedSnapshot) -> Bytes {
        var writer = ByteWriter(reserving: 24)
        writer.writeLittleEndian(opened.token)
        writer.writeLittleEndian(opened.bytes)
        writer.writeLittleEndian(UInt64(bitPattern: opened.revision))
        return writer.bytes
    }

    private static func registerSnapshots(
        on router: inout GRPCRouter, admin: any StoreAdmin, _ access: AccessControl
    ) {
        router.unary(empty: openSnapshotPath, rootOf: access) { _, reply in
            admin.openSnapshot(.martlet) { result in reply(result) { encoded($0) } }
        }
        router.unary(empty: openCopyPath, rootOf: access) { _, reply in
            admin.openCopy(.martlet) { result in reply(result) { encoded($0) } }
        }
        router.unary(readSnapshotPath, rootOf: access) { request, _, reply in
            do throws(DecodingFailure) {
                var reader = ByteReader(request)
                let token: UInt64 = try reader.readLittleEndian("token")
                let offset: UInt64 = try reader.readLittleEndian("offset")
                let count: UInt32 = try reader.readLittleEndian("count")
                admin.readSnapshot(
                    token, offset: offset, count: min(Int(count), snapshotReadBytesMax)
                ) { bytes in reply(bytes.mapError { GRPCStatus($0) }) }
            } catch {
                reply(GRPCStatus(.invalidArgument, "\(error)"))
            }
        }
        router.unary(closeSnapshotPath, rootOf: access) { request, _, reply in
            var reader = ByteReader(request)
            guard let token: UInt64 = try? reader.readLittleEndian("token") else {
                return reply(Bytes())
            }
            admin.closeSnapshot(token) { reply(Bytes()) }
        }
    }
}
