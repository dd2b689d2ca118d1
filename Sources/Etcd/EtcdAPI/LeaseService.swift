import Basics
import Documents
import EtcdMessages
import HTTP
import NIOCore
import Store

/// `etcdserverpb.Lease`.
struct LeaseService: StoreService {
    var store: any Store
    let access: AccessControl
    let headers: HeaderSource

    func register(on router: inout GRPCRouter) {
        router.unary("/etcdserverpb.Lease/LeaseGrant") { message, context, reply in
            admitted(context, reply)?.grant(message, reply)
        }
        router.unary("/etcdserverpb.Lease/LeaseRevoke") { message, context, reply in
            admitted(context, reply)?.revoke(message, reply)
        }
        router.unary("/etcdserverpb.Lease/LeaseTimeToLive") { message, context, reply in
            admitted(context, reply)?.timeToLive(message, reply)
        }
        router.unary(empty: "/etcdserverpb.Lease/LeaseLeases") { context, reply in
            admitted(context, reply)?.list(reply)
        }
        router.stream("/etcdserverpb.Lease/LeaseKeepAlive", kind: .bidirectional) {
            context, stream in
            KeepAliveReceiver(access: access, context: context, headers: headers, stream: stream)
        }
    }

    private func grant(_ message: Bytes, _ reply: GRPCReply) {
        guard let request: LeaseGrantRequest = decode(message, reply) else { return }
        store.leaseGrant(id: request.id, ttlSeconds: request.ttlSeconds) { result in
            withHeader { header in reply(result) { granted($0, header).protobufBytes } }
        }
    }

    private func revoke(_ message: Bytes, _ reply: GRPCReply) {
        guard let request: LeaseRequest = decode(message, reply) else { return }
        store.leaseRevoke(id: request.id) { result in
            reply(result) {
                HeaderOnlyResponse(header: headers.header(revision: $0)).protobufBytes
            }
        }
    }

    private func timeToLive(_ message: Bytes, _ reply: GRPCReply) {
        guard let request: LeaseRequest = decode(message, reply) else { return }
        store.leaseTimeToLive(id: request.id, keys: request.wantsKeys) { result in
            withHeader { header in
                reply(timeToLive(result, id: request.id, header)) { $0.protobufBytes }
            }
        }
    }

    private func list(_ reply: GRPCReply) {
        store.leases { result in
            withHeader { header in
                reply(result) {
                    LeaseListResponse(header: header, leases: $0.map(ListedLease.init(id:)))
                        .protobufBytes
                }
            }
        }
    }

    /// A header with the store's revision as it is now.
    private func withHeader(_ body: @escaping @Sendable (ResponseHeader) -> Void) {
        store.status { result in
            body((try? result.get()).map(HeaderSource.header) ?? headers.header())
        }
    }

    private func decode<Request: ProtobufDecodable>(_ message: Bytes, _ reply: GRPCReply)
        -> Request?
    {
        do throws(DecodingFailure) {
            return try Request(protobuf: message)
        } catch {
            reply(GRPCStatus(error))
            return nil
        }
    }

    private func granted(_ status: LeaseStatus, _ header: ResponseHeader) -> LeaseResponse {
        var response = LeaseResponse(header: header)
        response.id = status.id
        response.ttlSeconds = status.grantedTTLSeconds
        return response
    }

    /// A lease that is gone is not an error here, but a TTL of -1.
    private func timeToLive(
        _ result: Result<LeaseStatus, StoreError>, id: Int64, _ header: ResponseHeader
    ) -> Result<LeaseResponse, StoreError> {
        var response = LeaseResponse(header: header)
        response.id = id
        switch result {
        case .success(let status):
            response.ttlSeconds = status.remainingTTLSeconds
            response.grantedTTLSeconds = status.grantedTTLSeconds
            response.keys = status.keys
        case .failure(let error) where error.code == .notFound:
            response.ttlSeconds = -1
        case .failure(let error):
            return .failure(error)
        }
        return .success(response)
    }
}

/// One `LeaseKeepAlive` stream: an answer for every message, in the order of the messages, as in
/// etcd. Clients tell by it which of their keep-alives of one lease an answer is for.
private final class KeepAliveReceiver: GRPCMessageReceiver, @unchecked Sendable {
    // Sendable because all that changes belongs to the stream's event loop.
    private let access: AccessControl
    private let context: GRPCContext
    private let headers: HeaderSource
    private let stream: GRPCServerStream
    /// By number of the message, from `sent` on; nil where the store has not answered yet.
    private var answers = CircularBuffer<Result<LeaseResponse, StoreError>?>()
    /// While no leader is known, they wait here and at the store.
    private var charge: BudgetCharge
    private static let waitingBytes = 1 << 10
    /// So many may wait however short memory is: leases must live on.
    private static let waitingMin = 1000
    private var sent = 0
    private var isOver = false
    private var isFinished = false

    init(
        access: AccessControl, context: GRPCContext, headers: HeaderSource,
        stream: GRPCServerStream
    ) {
        self.access = access
        self.context = context
        self.headers = headers
        self.stream = stream
        charge = BudgetCharge(stream.budget)
    }

    func receive(_ message: Bytes) {
        assertOwner(stream.eventLoop.inEventLoop)
        guard !isFinished else { return }
        let request: LeaseRequest
        do throws(DecodingFailure) {
            request = try LeaseRequest(protobuf: message)
        } catch {
            return finish(GRPCStatus(error))
        }
        let hasRoom = charge.hold((answers.count + 1) * Self.waitingBytes)
        guard stream.isWritable, hasRoom || answers.count < Self.waitingMin else {
            return finish(GRPCStatus(.resourceExhausted, StoreError.tooManyRequests.message))
        }
        let store: any Store
        do throws(StoreError) { store = try access.store(context, renews: true) } catch {
            return finish(GRPCStatus(error))
        }
        let number = sent + answers.count
        answers.append(nil)
        // As in etcd from before the renewal: the lease may be gone at the revision that there is
        // when the answer comes.
        let header = headers.header()
        store.leaseKeepAlive(id: request.id) { result in
            self.stream.eventLoop.execute { self.answer(result, id: request.id, header, number) }
        }
    }

    private func answer(
        _ result: Result<LeaseStatus, StoreError>, id: Int64, _ header: ResponseHeader,
        _ number: Int
    ) {
        assertOwner(stream.eventLoop.inEventLoop)
        guard !isFinished else { return }
        answers[offset: number - sent] = result.map(\.grantedTTLSeconds).flatMapError { error in
            // A lease that is gone answers a TTL of 0.
            error.code == .notFound ? .success(0) : .failure(error)
        }.map { seconds in
            var response = LeaseResponse(header: header)
            response.id = id
            response.ttlSeconds = seconds
            return response
        }
        sendAnswers()
    }

    /// Those that nothing before them holds up.
    private func sendAnswers() {
        while let answer = answers.first, let answer {
            answers.removeFirst()
            sent += 1
            switch answer {
            case .success(let response): stream.send(response.protobufBytes)
            case .failure(let error): return finish(GRPCStatus(error))
            }
        }
        _ = charge.hold(answers.count * Self.waitingBytes)
        if isOver, answers.isEmpty { finish(.ok) }
    }

    func receiveEnd() {
        assertOwner(stream.eventLoop.inEventLoop)
        isOver = true
        if answers.isEmpty { finish(.ok) }
    }

    func cancelled() {
        assertOwner(stream.eventLoop.inEventLoop)
        isFinished = true
    }

    private func finish(_ status: GRPCStatus) {
        guard !isFinished else { return }
        isFinished = true
        _ = charge.hold(0)
        stream.finish(status)
    }
}
