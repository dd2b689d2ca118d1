import Basics
import Documents
import EtcdMessages
import HTTP
import LocalStore
import NIOCore
import NIOPosix
import ReplicaCore
import Store

/// The changing half of `etcdserverpb.Cluster`, and `Maintenance.MoveLeader`.
///
/// As etcd's, but that a new voter is a learner until it has caught up, and that a member can be
/// changed through any other: only MoveLeader must reach the leader, as in etcd.
struct MemberService: Sendable {
    let store: any Store
    let access: AccessControl
    let admin: any StoreAdmin

    func register(on router: inout GRPCRouter) {
        router.unary("/etcdserverpb.Cluster/MemberAdd", rootOf: access) { message, _, reply in
            take(message, reply, add)
        }
        router.unary("/etcdserverpb.Cluster/MemberRemove", rootOf: access) { message, _, reply in
            take(message, reply) { (request: MemberChangeRequest) in .remove(request.id) }
        }
        router.unary("/etcdserverpb.Cluster/MemberPromote", rootOf: access) { message, _, reply in
            take(message, reply) { (request: MemberChangeRequest) in .promote(request.id) }
        }
        router.unary("/etcdserverpb.Cluster/MemberUpdate", rootOf: access) { message, _, reply in
            store.status { result in
                take(message, reply) { (request: MemberChangeRequest) throws(StoreError) in
                    let update: MemberRequest = try update(request)
                    try checkScheme(of: request, try result.get())
                    return update
                }
            }
        }
        router.unary("/etcdserverpb.Maintenance/MoveLeader", rootOf: access) { message, _, reply in
            moveLeader(message, reply)
        }
    }

    private func add(_ request: MemberAddRequest) throws(StoreError) -> MemberRequest {
        let address = try address(in: request.peerURLs)
        return .add(
            ReplicaMember(id: 0, name: "", peerHost: address.host, peerPort: address.port),
            staysLearner: request.isLearner)
    }

    private func update(_ request: MemberChangeRequest) throws(StoreError) -> MemberRequest {
        let address = try address(in: request.peerURLs)
        return .update(request.id, host: address.host, port: address.port)
    }

    /// Only host and port are stored; the members' flags decide whether peers use TLS.
    private func checkScheme(of request: MemberChangeRequest, _ status: StoreStatus)
        throws(StoreError)
    {
        guard let old = status.members.first(where: { $0.id == request.id })?.peerURLs.first,
            old.hasPrefix("https:") != request.peerURLs[0].hasPrefix("https:")
        else { return }
        throw StoreError(.invalid, "the scheme of the peer URL \(old) cannot be changed")
    }

    private func address(in urls: [String]) throws(StoreError) -> (host: String, port: Int) {
        guard urls.count == 1, let address = PeerAddress(url: urls[0])
        else { throw .badPeerURL }
        return (address.host, address.port)
    }

    private func take<Request: ProtobufDecodable>(
        _ message: Bytes, _ reply: GRPCReply,
        _ make: (Request) throws(StoreError) -> MemberRequest
    ) {
        let request: MemberRequest
        do throws(DecodingFailure) {
            let decoded = try Request(protobuf: message)
            do throws(StoreError) {
                request = try make(decoded)
            } catch {
                return reply(GRPCStatus(error))
            }
        } catch {
            return reply(GRPCStatus(error))
        }
        change(request, triesLeft: 10, reply)
    }

    /// The leader needs some heartbeats to see that a learner keeps up, and by then the learner has
    /// long told its script that it is ready. So a promotion is tried for a second.
    private func change(_ request: MemberRequest, triesLeft: Int, _ reply: GRPCReply) {
        admin.changeMembers(request) { result in
            switch result {
            case .success(let id): answer(request, id, reply)
            case .failure(let error) where error == .learnerNotReady && triesLeft > 0:
                MultiThreadedEventLoopGroup.singleton.any().scheduleTask(in: .milliseconds(100)) {
                    change(request, triesLeft: triesLeft - 1, reply)
                }
            case .failure(let error): reply(GRPCStatus(error))
            }
        }
    }

    private func answer(_ request: MemberRequest, _ id: UInt64, _ reply: GRPCReply) {
        store.status { result in
            reply(result) { status in
                var members = status.members.map { MemberMessage($0) }
                var added: MemberMessage?
                // This replica may not have applied the change yet, so the answer applies it.
                let isPlain: Bool = members.first?.peerURLs.first?.hasPrefix("http://") == true
                let scheme: String = isPlain ? "http" : "https"
                switch request {
                case .add(let member, let staysLearner):
                    var message = MemberMessage()
                    message.id = id
                    let known = status.members.first { $0.id == id }
                    message.peerURLs =
                        known?.peerURLs ?? ["\(scheme)://\(member.peerHost):\(member.peerPort)"]
                    message.isLearner = known?.isLearner ?? true
                    members.removeAll { $0.id == id }
                    members.append(message)
                    // To a client a learner is one that it has to promote.
                    message.isLearner = staysLearner
                    added = message
                case .remove(let id): members.removeAll { $0.id == id }
                case .promote(let id):
                    for index in members.indices where members[index].id == id {
                        members[index].isLearner = false
                    }
                case .update(let id, let host, let port):
                    for index in members.indices where members[index].id == id {
                        members[index].peerURLs = ["\(scheme)://\(host):\(port)"]
                    }
                default: break
                }
                let header = HeaderSource.memberHeader(status)
                guard let added else {
                    return MemberListResponse(header: header, members: members).protobufBytes
                }
                return MemberAddResponse(header: header, member: added, members: members)
                    .protobufBytes
            }
        }
    }

    private func moveLeader(_ message: Bytes, _ reply: GRPCReply) {
        let target: UInt64
        do throws(DecodingFailure) {
            target = try MemberChangeRequest(protobuf: message).id
        } catch {
            return reply(GRPCStatus(error))
        }
        store.status { result in
            guard let status = try? result.get(), status.leaderID == status.memberID else {
                return reply(GRPCStatus(.notLeader))
            }
            guard target != 0 else { return reply(GRPCStatus(.badTransferee)) }
            admin.transferLeadership(to: target) { result in
                reply(result) { _ in
                    HeaderOnlyResponse(header: HeaderSource.header(status)).protobufBytes
                }
            }
        }
    }
}

extension MemberMessage {
    init(_ member: Member) {
        self.init()
        id = member.id
        // One that was added without a name is called by its address; to etcd it has not started.
        name = member.peerURLs.contains { $0.hasSuffix("//" + member.name) } ? "" : member.name
        peerURLs = member.peerURLs
        clientURLs = member.clientURLs
        isLearner = member.isLearner
    }
}
